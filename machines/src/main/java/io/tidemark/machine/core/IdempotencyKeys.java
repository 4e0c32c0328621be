package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.Parts;
import io.tidemark.record.Record;
import io.tidemark.standby.StateLog;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The replies to commands with an idempotency key (M7). Each is a record with a key of its own. */
final class IdempotencyKeys {
  static final char KIND = 'i';
  private static final long MAX_BYTES = 128 << 20;

  /** About what an entry takes in the heap besides its bytes. */
  private static final int ENTRY_BYTES = 200;

  private static final int MAX_EXPIRED_AT_ONCE = 2_000;

  /**
   * @param reply null for a tombstone
   */
  private record Kept(long offset, long timestampMs, ByteBuffer reply) {}

  /** The oldest first. */
  private final Map<ByteBuffer, Kept> committed = new LinkedHashMap<>();

  private final Map<ByteBuffer, Kept> uncommitted = new HashMap<>();
  private long bytes;

  void apply(Record record) {
    Kept old = committed.remove(record.key());
    bytes -= old == null ? 0 : bytesOf(record.key(), old.reply());
    if (record.value() != null) {
      ByteBuffer reply = Parts.copyOf(record.value());
      committed.put(
          Parts.copyOf(record.key()), new Kept(record.offset(), record.timestamp(), reply));
      bytes += bytesOf(record.key(), reply);
    }
    uncommitted.computeIfPresent(
        record.key(), (key, kept) -> kept.offset() == record.offset() ? null : kept);
  }

  private static long bytesOf(ByteBuffer key, ByteBuffer reply) {
    return (long) ENTRY_BYTES + key.remaining() + reply.remaining();
  }

  /** Returns null for a new key. */
  ByteBuffer find(ByteBuffer key) {
    Kept kept = uncommitted.getOrDefault(key, committed.get(key));
    return kept == null ? null : kept.reply();
  }

  void requireRoom() {
    if (bytes >= MAX_BYTES) {
      throw new CallFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "its partition already keeps %d idempotency keys in %d MiB; lower withIdempotencyRetention"
              .formatted(committed.size(), MAX_BYTES >> 20));
    }
  }

  void append(ByteBuffer key, ByteBuffer reply, StateLog log) {
    uncommitted.put(key, new Kept(log.append(key, reply, List.of(), null), 0, reply));
  }

  void expire(long retentionMs, StateLog log) {
    int left = MAX_EXPIRED_AT_ONCE;
    for (Map.Entry<ByteBuffer, Kept> each : committed.entrySet()) {
      if (log.timestamp() - each.getValue().timestampMs() < retentionMs || left-- == 0) {
        return;
      }
      if (!uncommitted.containsKey(each.getKey())) {
        append(each.getKey(), null, log);
        log.endGroup();
      }
    }
  }

  void stepDown() {
    uncommitted.clear();
  }
}
