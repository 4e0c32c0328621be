package io.tidemark.client.internal.core.metadata;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Remembers the metadata offsets that include a client's last changes of topics, so that a producer
 * can tell whether its metadata lacks one.
 *
 * <p>Invariant: no change is missed, although the memory is bounded. A change for which there is no
 * room counts for every topic without an entry.
 */
final class TopicChanges {
  private final int maxTopics;

  /** The offsets by topic name, oldest first. */
  private final Map<String, Long> offsets = new LinkedHashMap<>();

  /** The offset that includes the changes for which {@link #offsets} had no room. */
  private long evictedOffset;

  TopicChanges(int maxTopics) {
    this.maxTopics = maxTopics;
  }

  void add(String topic, long offset) {
    offsets.remove(topic);
    offsets.put(topic, offset);
    if (offsets.size() > maxTopics) {
      String oldest = offsets.keySet().iterator().next();
      evictedOffset = offsets.getOrDefault(oldest, offset);
      offsets.remove(oldest);
    }
  }

  boolean hasChangedSince(String topic, long metadataOffset) {
    return metadataOffset < offsets.getOrDefault(topic, evictedOffset);
  }

  /** Lowers all offsets to the end of a metadata log that has become shorter. */
  void truncateTo(long endOffset) {
    evictedOffset = Math.min(evictedOffset, endOffset);
    offsets.replaceAll((topic, offset) -> Math.min(offset, endOffset));
  }
}
