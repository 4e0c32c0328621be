package io.tidemark.internal.cli.log;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Selects logs by persistence ID or by topic, or all logs if neither is given. It remembers what it
 * has found, so that a mistyped name is an error and not an empty output.
 */
final class LogFilter {
  private final List<String> persistenceIds;
  private final List<String> topics;
  private final Set<String> foundIds = new HashSet<>();
  private final Set<String> foundTopics = new HashSet<>();

  LogFilter(List<String> persistenceIds, List<String> topics) {
    this.persistenceIds = persistenceIds;
    this.topics = topics;
  }

  /** Returns the selected logs among those of one storage directory. */
  List<String> select(List<String> storedIds, PartitionNames names) {
    if (persistenceIds.isEmpty() && topics.isEmpty()) {
      return storedIds;
    }
    List<String> selected =
        storedIds.stream()
            .filter(
                id ->
                    persistenceIds.contains(id)
                        || names.topicOf(id).filter(topics::contains).isPresent())
            .toList();
    foundIds.addAll(selected);
    selected.stream().map(names::topicOf).flatMap(Optional::stream).forEach(foundTopics::add);
    return selected;
  }

  boolean hasFoundId(String persistenceId) {
    return foundIds.contains(persistenceId);
  }

  boolean hasFoundTopic(String topic) {
    return foundTopics.contains(topic);
  }
}
