package io.tidemark.management.internal.status;

import java.util.List;

/** Finds the consumer groups of one topic, for that topic's page in the dashboard. */
public final class TopicGroups {
  private TopicGroups() {}

  /** Returns the groups that read the topic, each with its lag and state in that topic alone. */
  public static List<GroupLag> of(String topic, List<GroupLag> groups) {
    return groups.stream()
        .map(
            group ->
                GroupLag.of(
                    group.id(),
                    group.coordinator(),
                    group.members(),
                    group.partitions().stream().filter(it -> it.topic().equals(topic)).toList()))
        .filter(group -> !group.partitions().isEmpty())
        .toList();
  }
}
