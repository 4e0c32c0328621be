package io.tidemark.client.internal;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides how long a client keeps looking for topics that the brokers do not know yet, since a
 * topic may be created shortly after the client starts. Each missing topic causes one warning after
 * five seconds. Once brokers have denied its existence for 30 seconds, {@link #pollTimedOutTopic}
 * reports the topic, because the name is probably wrong, and a consumer then fails. A producer uses
 * only the warning, since its records have their own delivery timeout.
 */
public final class TopicDiscovery {
  private static final long LOOKUP_INTERVAL_NANOS = SECONDS.toNanos(1);

  /** The delay before the warning, because a new topic is not known to all brokers immediately. */
  private static final long WARN_AFTER_NANOS = SECONDS.toNanos(5);

  private static final long SEARCH_TIMEOUT_NANOS = SECONDS.toNanos(30);
  public static final String NO_SUCH_TOPIC =
      "this topic does not exist; create it, or check the name";

  private static final class MissingTopic {
    private String reason = "no broker answers; check the brokers' addresses and that they run";
    private boolean reported;

    /** When a broker first reported that the topic does not exist; −1 before that. */
    private long unknownSince = -1;
  }

  private final Map<String, MissingTopic> missingTopics = new HashMap<>();
  private long nextLookupAt;

  public TopicDiscovery(Collection<String> topics) {
    topics.forEach(topic -> missingTopics.put(topic, new MissingTopic()));
  }

  /**
   * Returns the missing topics whose metadata should be requested now. They are returned at most
   * once a second.
   */
  public List<String> pollTopicsToLookUp(long now) {
    if (now < nextLookupAt) {
      return List.of();
    }
    nextLookupAt = now + LOOKUP_INTERVAL_NANOS;
    return List.copyOf(missingTopics.keySet());
  }

  /** Records whether a broker knows a topic. A topic that exists is no longer looked for. */
  public void handleMetadata(String topic, boolean exists, long now) {
    MissingTopic missingTopic = missingTopics.get(topic);
    if (exists) {
      missingTopics.remove(topic);
    } else if (missingTopic != null) {
      missingTopic.reason = NO_SUCH_TOPIC;
      if (missingTopic.unknownSince < 0) {
        missingTopic.unknownSince = now;
      }
    }
  }

  /**
   * Removes and returns a topic that brokers have reported as unknown for 30 seconds, if there is
   * one.
   */
  public Optional<String> pollTimedOutTopic(long now) {
    Optional<String> topic =
        missingTopics.entrySet().stream()
            .filter(it -> it.getValue().unknownSince >= 0)
            .filter(it -> now - it.getValue().unknownSince >= SEARCH_TIMEOUT_NANOS)
            .map(Map.Entry::getKey)
            .findFirst();
    topic.ifPresent(missingTopics::remove);
    return topic;
  }

  /** Returns the warnings to log now. Each missing topic is reported only once. */
  public List<String> pollWarnings(long now) {
    List<String> warnings = new ArrayList<>();
    if (now >= WARN_AFTER_NANOS) {
      missingTopics.forEach(
          (topic, missingTopic) -> {
            if (!missingTopic.reported) {
              missingTopic.reported = true;
              warnings.add("topic '%s': %s".formatted(topic, missingTopic.reason));
            }
          });
    }
    return warnings;
  }
}
