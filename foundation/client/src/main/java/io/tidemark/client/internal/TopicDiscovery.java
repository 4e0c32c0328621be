package io.tidemark.client.internal;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides how long a client keeps looking for topics that the brokers do not know yet, since a
 * topic may be created shortly after the client starts. Each missing topic causes one warning after
 * five seconds. Once brokers have denied its existence for 30 seconds, {@link #timeoutError}
 * reports the topic, because the name is probably wrong, and a consumer then fails. A producer uses
 * only the warning, since its records have their own delivery timeout.
 */
public final class TopicDiscovery {
  private static final long ASK_NANOS = 1_000_000_000L;

  /** Delays the warning, because a new topic is not known to all brokers immediately. */
  private static final long WARN_AFTER_NANOS = 5_000_000_000L;

  private static final long SEARCH_TIMEOUT_NANOS = 30_000_000_000L;
  public static final String NO_SUCH_TOPIC =
      "this topic does not exist; create it, or check the name";

  private static final class Missing {
    private String reason = "no broker answers; check the brokers' addresses and that they run";
    private boolean reported;

    /** When a broker first answered that the topic does not exist; −1 before that. */
    private long deniedSince = -1;
  }

  private final Map<String, Missing> missing = new HashMap<>();
  private long askAt;

  public TopicDiscovery(Collection<String> topics) {
    topics.forEach(topic -> missing.put(topic, new Missing()));
  }

  /** Returns the topics to ask a broker about now. */
  public List<String> due(long now) {
    if (now < askAt) {
      return List.of();
    }
    askAt = now + ASK_NANOS;
    return List.copyOf(missing.keySet());
  }

  public void described(String topic, boolean exists, long now) {
    Missing missingTopic = missing.get(topic);
    if (exists) {
      missing.remove(topic);
    } else if (missingTopic != null) {
      missingTopic.reason = NO_SUCH_TOPIC;
      missingTopic.deniedSince = missingTopic.deniedSince < 0 ? now : missingTopic.deniedSince;
    }
  }

  /** Returns a topic that does not exist and is no longer waited for. */
  public Optional<String> timeoutError(long now) {
    Optional<String> topic =
        missing.entrySet().stream()
            .filter(it -> it.getValue().deniedSince >= 0)
            .filter(it -> now - it.getValue().deniedSince >= SEARCH_TIMEOUT_NANOS)
            .map(Map.Entry::getKey)
            .findFirst();
    topic.ifPresent(missing::remove);
    return topic;
  }

  /** Returns the warnings to log now. Each missing topic is reported only once. */
  public List<String> errorsToReport(long now) {
    List<String> errorsToReport = new ArrayList<>();
    if (now >= WARN_AFTER_NANOS) {
      missing.forEach(
          (topic, missingTopic) -> {
            if (!missingTopic.reported) {
              missingTopic.reported = true;
              errorsToReport.add("topic '%s': %s".formatted(topic, missingTopic.reason));
            }
          });
    }
    return errorsToReport;
  }
}
