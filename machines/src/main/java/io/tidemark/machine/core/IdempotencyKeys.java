package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.Parts;
import io.tidemark.record.Record;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The replies to commands with an idempotency key (M7). A key belongs to its first command (M20).
 * The heap has only that command's digest. If a retry has other bytes, the command is read from the
 * log.
 */
final class IdempotencyKeys {
  private static final long MAX_BYTES = 128 << 20;

  /** About what an entry takes in the heap besides its bytes. */
  private static final int ENTRY_BYTES = 200;

  private static final int MAX_EXPIRED_AT_ONCE = 2_000;

  /**
   * @param reply null for a tombstone
   */
  private record Kept(long offset, long usedMs, long digest, ByteBuffer reply) {}

  /** The oldest first. */
  private final Map<ByteBuffer, Kept> committed = new LinkedHashMap<>();

  private final Map<ByteBuffer, Kept> uncommitted = new HashMap<>();
  private final MachineLogic<?> logic;
  private final StateHost host;
  private final Stopwatch stopwatch;
  private final FirstCommands firstCommands;
  private long bytes;

  IdempotencyKeys(MachineLogic<?> logic, StateHost host, Stopwatch stopwatch) {
    this.logic = logic;
    this.host = host;
    this.stopwatch = stopwatch;
    this.firstCommands = new FirstCommands(host);
  }

  void apply(Record record) {
    Kept old = committed.remove(record.key());
    bytes -= old == null ? 0 : bytesOf(record.key(), old.reply());
    if (record.value() != null) {
      KeyRecord use = KeyRecord.read(record.value());
      stopwatch.applied(use.usedMs());
      ByteBuffer reply = use.reply();
      committed.put(
          Parts.copyOf(record.key()), new Kept(record.offset(), use.usedMs(), use.digest(), reply));
      bytes += bytesOf(record.key(), reply);
    }
    uncommitted.computeIfPresent(
        record.key(), (key, kept) -> kept.offset() == record.offset() ? null : kept);
  }

  private static long bytesOf(ByteBuffer key, ByteBuffer reply) {
    return (long) ENTRY_BYTES + key.remaining() + reply.remaining();
  }

  private Kept newest(ByteBuffer key) {
    return uncommitted.getOrDefault(key, committed.get(key));
  }

  boolean isUsed(ByteBuffer key) {
    Kept kept = newest(key);
    return kept != null && kept.reply() != null;
  }

  /**
   * Returns the first reply of a used key, or null while the call must wait.
   *
   * @throws CallFailure when the key belongs to another command
   */
  ByteBuffer replyTo(MachineCall call, ByteBuffer key) {
    Kept kept = newest(key);
    if (kept.digest() == KeyRecord.digestOf(call.message())) {
      return kept.reply();
    }
    KeyRecord use = firstCommands.find(kept.offset());
    if (use == null) {
      return null;
    }
    Payload first = use.command();
    if (first != null && isSame(first, call.message())) {
      return kept.reply();
    }
    throw new CallFailure(
        ErrorCode.IDEMPOTENCY_KEY_REUSED,
        "its idempotency key '%s' belongs to a different command, which has run (%s). Give each command its own key, and repeat it unchanged"
            .formatted(
                call.key(),
                first == null
                    ? "it was too large to keep, so its bytes must be equal"
                    : first.type()));
  }

  private boolean isSame(Payload first, Payload again) {
    try {
      return CallFailure.guarded(() -> logic.isSameCommand(first, again));
    } catch (CallFailure e) {
      throw e.of(first, logic).of(again, logic);
    }
  }

  void requireRoom() {
    if (bytes >= MAX_BYTES) {
      throw new CallFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "its partition already keeps %d idempotency keys in %d MiB; lower withIdempotencyRetention, and raise the version"
              .formatted(committed.size(), MAX_BYTES >> 20));
    }
  }

  /**
   * @param room the bytes that the command's group can still take
   * @return the room that is left
   */
  long append(ByteBuffer key, Payload command, ByteBuffer reply, long room, StateLog log) {
    long left = room - 3L * command.type().length() - command.bytes().remaining();
    KeyRecord use =
        new KeyRecord(
            stopwatch.read(), KeyRecord.digestOf(command), reply, left < 0 ? null : command);
    long offset = log.append(key, use.value(), MachineRecords.ALONE, null);
    uncommitted.put(key, new Kept(offset, use.usedMs(), use.digest(), reply));
    return left < 0 ? room : left;
  }

  /** On the stopwatch. */
  long nextExpiry() {
    return committed.isEmpty() ? Stopwatch.NEVER : expiryOf(committed.values().iterator().next());
  }

  private long expiryOf(Kept kept) {
    // Another release may have promised its callers a longer time.
    long ms =
        Math.max(logic.settings().idempotencyMs(), host.hosting().retention().idempotencyMs());
    return kept.usedMs() + Math.min(ms, Stopwatch.NEVER / 2);
  }

  void timePassed(StateLog log) {
    firstCommands.timePassed();
    int left = MAX_EXPIRED_AT_ONCE;
    for (Map.Entry<ByteBuffer, Kept> each : committed.entrySet()) {
      if (stopwatch.read() <= expiryOf(each.getValue()) || left-- == 0) {
        return;
      }
      if (!uncommitted.containsKey(each.getKey())) {
        long offset = log.append(each.getKey(), null, List.of(), null);
        uncommitted.put(each.getKey(), new Kept(offset, 0, 0, null));
        log.endGroup();
      }
    }
  }

  void stepDown() {
    uncommitted.clear();
  }
}
