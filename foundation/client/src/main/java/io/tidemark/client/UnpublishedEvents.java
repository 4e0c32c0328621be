package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.record.Record;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Finds the outboxes that may not have published all events in one partition of a state machine
 * type. Like {@link UnfinishedMessages}, it reads the partition's records and needs none of the
 * application's code.
 */
final class UnpublishedEvents {
  private static final String COMPACTION_LIMIT_KEY_PREFIX = "\0h\0";
  private static final String EVENT_TYPE_HEADER = "type";

  /** The offset below which each outbox is known to have published everything. */
  private final SortedMap<String, Long> compactionLimits = new TreeMap<>();

  private long lastEventOffset = -1;

  /**
   * Updates the outboxes' compaction limits, or the offset of the last event, from the partition's
   * next record.
   */
  void apply(Record record) {
    String key = record.key() == null ? "" : UTF_8.decode(record.key().duplicate()).toString();
    if (key.startsWith(COMPACTION_LIMIT_KEY_PREFIX)) {
      String outbox = key.substring(COMPACTION_LIMIT_KEY_PREFIX.length());
      compactionLimits.put(outbox, new FieldReader(record.requireValue()).readVarlong());
    } else if (!key.startsWith("\0")
        && record.headers().stream().anyMatch(it -> it.key().equals(EVENT_TYPE_HEADER))) {
      lastEventOffset = record.offset();
    }
  }

  /** Returns the offset of the last event, or −1 if there is none. */
  long lastEventOffset() {
    return lastEventOffset;
  }

  /**
   * Returns the outboxes whose compaction limit has not passed the last event. A limit follows the
   * outbox's commits with a delay, so only its consumer group knows whether it is really behind.
   */
  List<String> outboxesToCheck() {
    return compactionLimits.entrySet().stream()
        .filter(limit -> limit.getValue() <= lastEventOffset)
        .map(Map.Entry::getKey)
        .toList();
  }
}
