package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.log.compaction.KeepFrom;
import io.tidemark.memory.MemoryAccount;
import io.tidemark.memory.MemoryUse;
import io.tidemark.record.Record;
import io.tidemark.standby.StateHost;
import io.tidemark.standby.StateLog;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The replies to commands with an idempotency key (M7). A key belongs to its first command (M20).
 * Commands and replies stay in the log, and the heap has only a {@link KeyIndex}.
 *
 * <p>Invariant: a key leaves the index, and then the log, only by a committed record.
 */
final class IdempotencyKeys {
  private static final int PERIODS_PER_RETENTION = 64;
  private static final long MIN_PERIOD_MS = 1_000;

  /** Consecutive keys, which one record removes when all of them have expired. */
  private static final class Period {
    private final long firstMs;
    private long latestMs;
    private long endOffset;

    Period(long firstMs) {
      this.firstMs = firstMs;
    }
  }

  private final MachineLogic<?> logic;
  private final StateHost host;
  private final Stopwatch stopwatch;
  private final MemoryAccount memory;
  private final KeyIndex index;
  private final KeySearches searches;

  /** The oldest first. */
  private final Deque<Period> periods = new ArrayDeque<>();

  /** The values of their records, by name. They do not expire, so a key has at most one. */
  private final Map<ByteBuffer, ByteBuffer> uncommitted = new HashMap<>();

  private boolean isRemoving;

  IdempotencyKeys(MachineLogic<?> logic, StateHost host, Stopwatch stopwatch, UUID salt) {
    this.logic = logic;
    this.host = host;
    this.stopwatch = stopwatch;
    this.memory = host.memory(MemoryUse.KEYS);
    this.index = new KeyIndex(salt, logic.settings().keyHashBits());
    this.searches = new KeySearches(host, index);
  }

  void apply(Record record) {
    if (record.value() == null) {
      long below = KeepFrom.of(record);
      index.removeBelow(below);
      periods.removeIf(it -> it.endOffset <= below);
      isRemoving = false;
    } else {
      add(KeyRecord.read(record.value()), record.offset());
    }
    memory.set(index.bytes());
  }

  private void add(KeyRecord use, long offset) {
    stopwatch.applied(use.usedMs());
    index.add(use.name(), offset);
    if (!uncommitted.isEmpty()) {
      uncommitted.remove(use.name());
    }
    long periodMs = Math.max(MIN_PERIOD_MS, retentionMs() / PERIODS_PER_RETENTION);
    if (periods.isEmpty() || use.usedMs() - periods.getLast().firstMs >= periodMs) {
      periods.add(new Period(use.usedMs()));
    }
    Period period = periods.getLast();
    period.latestMs = Math.max(period.latestMs, use.usedMs());
    period.endOffset = offset + 1;
  }

  /**
   * Returns false if a command with this key may run. Otherwise ask {@link #replyTo}. It starts the
   * reads that this needs.
   */
  boolean mayBeUsed(ByteBuffer name) {
    if (uncommitted.containsKey(name)) {
      return true;
    }
    KeySearches.Result found = searches.find(name);
    return found == null
        || found.error() != ErrorCode.NONE
        || (found.use() != null && !hasExpired(found.use().usedMs()));
  }

  /**
   * Returns the first reply of a key that {@link #mayBeUsed}, or null while the call must wait.
   *
   * @throws CallFailure when the key belongs to another command, or its record is unreadable
   */
  ByteBuffer replyTo(MachineCall call, ByteBuffer name) {
    KeyRecord use = lastUse(name);
    if (use == null) {
      return null;
    }
    Payload first = use.command();
    if (use.hasBytesOf(call.message()) || (first != null && isSame(first, call.message()))) {
      return use.reply();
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

  private KeyRecord lastUse(ByteBuffer name) {
    if (uncommitted.containsKey(name)) {
      return KeyRecord.read(uncommitted.get(name));
    }
    KeySearches.Result found = searches.find(name);
    if (found != null && found.error() != ErrorCode.NONE) {
      throw new CallFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "an earlier command may have run with its idempotency key, and the leader cannot read that from its log: %s. Repeat the command later, with the same key"
              .formatted(found.error()));
    }
    return found == null ? null : found.use();
  }

  private boolean isSame(Payload first, Payload again) {
    try {
      return CallFailure.guarded(() -> logic.isSameCommand(first, again));
    } catch (CallFailure e) {
      throw e.of(first, logic).of(again, logic);
    }
  }

  void requireRoom() {
    if (!memory.hasRoom(Long.BYTES * (uncommitted.size() + 1L))) {
      throw new CallFailure(ErrorCode.MEMORY_FULL, memory.refusal());
    }
  }

  /**
   * @param room the bytes that the command's group can still take
   * @return the room that is left
   */
  long append(ByteBuffer name, Payload command, ByteBuffer reply, long room, StateLog log) {
    long left = room - 3L * command.type().length() - command.bytes().remaining();
    KeyRecord use = new KeyRecord(name, stopwatch.read(), reply, 0, command);
    ByteBuffer value = (left < 0 ? use.withDigestOnly() : use).value();
    log.append(KeyRecord.KEY, value, KeyRecord.HEADERS, null);
    uncommitted.put(name, value);
    return left < 0 ? room : left;
  }

  /** On the stopwatch. */
  long nextExpiry() {
    return periods.isEmpty() ? Stopwatch.NEVER : periods.getFirst().latestMs + retentionMs();
  }

  private boolean hasExpired(long usedMs) {
    return stopwatch.read() > usedMs + retentionMs();
  }

  private long retentionMs() {
    // Another release may have promised its callers a longer time.
    long ms =
        Math.max(logic.settings().idempotencyMs(), host.hosting().retention().idempotencyMs());
    return Math.min(ms, Stopwatch.NEVER / 2);
  }

  void timePassed() {
    searches.timePassed();
  }

  void removeExpired(StateLog log) {
    long below = 0;
    for (Period period : periods) {
      if (!hasExpired(period.latestMs)) {
        break;
      }
      below = period.endOffset;
    }
    if (below > 0 && !isRemoving) {
      isRemoving = true;
      log.append(KeyRecord.KEY, null, List.of(KeepFrom.header(below)), null);
      log.endGroup();
    }
  }

  void stepDown() {
    uncommitted.clear();
    isRemoving = false;
  }
}
