package io.tidemark.client.internal.consumer;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the ID with which a client's groups have last known their topics, or that a topic was
 * missing. A group with {@code offset-reset = latest} can thus tell that a topic is younger than
 * its subscription, even if the topic appeared while the consumer waited for its restart. This
 * class is thread-safe.
 */
public final class SubscribedTopics {
  /** Stands for the ID of a topic that does not exist. */
  public static final UUID MISSING = new UUID(0, 0);

  private static final int MAX_ENTRIES = 10_000;

  private record Key(String groupId, String topic) {}

  private final SequencedMap<Key, UUID> topicIds = new LinkedHashMap<>();

  /** Returns the topic's ID, {@link #MISSING}, or null if the group has not looked for it yet. */
  public synchronized @Nullable UUID get(String groupId, String topic) {
    return topicIds.get(new Key(groupId, topic));
  }

  /**
   * Stores a topic's ID or {@link #MISSING}, and forgets the oldest entry if there are too many.
   */
  public synchronized void put(String groupId, String topic, UUID topicId) {
    topicIds.putLast(new Key(groupId, topic), topicId);
    if (topicIds.size() > MAX_ENTRIES) {
      topicIds.pollFirstEntry();
    }
  }
}
