package io.tidemark.machine.internal.core.idempotency;

import static java.util.concurrent.TimeUnit.SECONDS;
import org.jspecify.annotations.Nullable;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machine.internal.core.model.MachineCall;
import io.tidemark.machine.internal.core.model.MachineFailure;
import io.tidemark.machine.internal.core.model.MachineLogic;
import io.tidemark.machine.internal.core.model.MonotonicClusterTime;
import io.tidemark.machine.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Ensures that a command with an idempotency key runs only once within the time set by {@code
 * MachineType.withIdempotencyRetention}, even if the client restarts or the partition fails over. A
 * repeated command gets the original reply (M7), and a different command with the same key is
 * rejected (M20).
 *
 * <p>The leader commits the key and the reply together with the command's events. They stay in the
 * log, and each replica keeps only a compact {@link IdempotencyKeyIndex} in memory.
 *
 * <p>Invariant: expired keys are removed from the index, and later from the log, only after the
 * leader has committed a record that says so.
 */
public final class IdempotencyKeys {
  private static final int PERIODS_PER_RETENTION = 64;
  private static final long MIN_PERIOD_MS = SECONDS.toMillis(1);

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
  private final ReplicatedStateContext host;
  private final MonotonicClusterTime clusterTime;
  private final MemoryAccount memory;
  private final IdempotencyKeyIndex index;
  private final IdempotencyKeyLookup lookup;

  /** The periods whose keys are still in the index, oldest first. */
  private final Deque<Period> periods = new ArrayDeque<>();

  /**
   * The values of the uncommitted records, by state machine ID and idempotency key. A key does not
   * expire while it is uncommitted, so it has at most one such record.
   */
  private final Map<ByteBuffer, ByteBuffer> uncommitted = new HashMap<>();

  private boolean isRemoving;

  public IdempotencyKeys(
      MachineLogic<?> logic,
      ReplicatedStateContext host,
      MonotonicClusterTime clusterTime,
      UUID salt) {
    this.logic = logic;
    this.host = host;
    this.clusterTime = clusterTime;
    this.memory = host.memory(MemoryCategory.KEYS);
    this.index = new IdempotencyKeyIndex(salt, logic.settings().keyHashBits());
    this.lookup = new IdempotencyKeyLookup(host, index);
  }

  /** Applies a committed record, which either adds a key or, if it is a tombstone, removes the expired keys. */
  public void apply(Record record) {
    if (record.value() == null) {
      long below = KeepFromHeader.of(record);
      index.removeBelow(below);
      periods.removeIf(it -> it.endOffset <= below);
      isRemoving = false;
    } else {
      add(IdempotencyKeyRecord.read(record.value()), record.offset());
    }
    memory.set(index.bytes());
  }

  /** Indexes a committed key, and adds it to the newest group of keys that expire together. */
  private void add(IdempotencyKeyRecord use, long offset) {
    clusterTime.applied(use.usedMs());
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
   * Returns whether an earlier command may have used the key, and starts the log reads needed to
   * find out. If true, call {@link #replyTo} instead of running the command.
   */
  public boolean mayBeUsed(ByteBuffer name) {
    if (uncommitted.containsKey(name)) {
      return true;
    }
    IdempotencyKeyLookup.Result found = lookup.find(name);
    return found == null
        || found.error() != ErrorCode.NONE
        || (found.use() != null && !hasExpired(found.use().usedMs()));
  }

  /**
   * Returns the reply of the earlier command with the same idempotency key, or null while its record is being read. Call this only if {@link #mayBeUsed} has returned true.
   *
   * @throws MachineFailure if the key belongs to another command, or its record is unreadable
   */
  public @Nullable ByteBuffer replyTo(MachineCall call, ByteBuffer name) {
    IdempotencyKeyRecord use = lastUse(name);
    if (use == null) {
      return null;
    }
    Payload first = use.command();
    if (use.hasBytesOf(call.message()) || (first != null && isSame(first, call.message()))) {
      return use.reply();
    }
    throw new MachineFailure(
        ErrorCode.IDEMPOTENCY_KEY_REUSED,
        "its idempotency key '%s' belongs to a different command, which has run (%s). Give each command its own key, and repeat it unchanged"
            .formatted(
                call.key(),
                first == null
                    ? "it was too large to keep, so its bytes must be equal"
                    : first.type()));
  }

  /** Returns the record of the latest command with this key, or null if there is none or it is still being read. Fails if the record is unreadable. */
  private @Nullable IdempotencyKeyRecord lastUse(ByteBuffer name) {
    ByteBuffer uncommittedValue = uncommitted.get(name);
if (uncommittedValue != null) { return IdempotencyKeyRecord.read(uncommittedValue);
    }
    IdempotencyKeyLookup.Result found = lookup.find(name);
    if (found != null && found.error() != ErrorCode.NONE) {
      throw new MachineFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "an earlier command may have run with its idempotency key, and the leader cannot read that from its log: %s. Repeat the command later, with the same key"
              .formatted(found.error()));
    }
    return found == null ? null : found.use();
  }

  /** Deserializes two commands whose bytes differ, and returns whether they have the same content. */
  private boolean isSame(Payload first, Payload again) {
    try {
      return MachineFailure.guarded(() -> logic.isSameCommand(first, again));
    } catch (MachineFailure e) {
      throw e.of(first, logic).of(again, logic);
    }
  }

  /** Fails with {@code MEMORY_FULL} unless the index has memory for the uncommitted keys and one more. */
  public void requireRoom() {
    if (!memory.hasRoom(Long.BYTES * (uncommitted.size() + 1L))) {
      throw new MachineFailure(ErrorCode.MEMORY_FULL, memory.refusal());
    }
  }

  /**
   * Appends the key's record, with only a digest of the command if the command does not fit.
   *
   * @param room how many more bytes can be committed atomically with the command's events
   * @return how many of those bytes are left
   */
  public long append(
      ByteBuffer name, Payload command, ByteBuffer reply, long room, ReplicatedStateLog log) {
    long left = room - 3L * command.type().length() - command.bytes().remaining();
    IdempotencyKeyRecord use =
        new IdempotencyKeyRecord(name, clusterTime.read(), reply, 0, command);
    ByteBuffer value = (left < 0 ? use.withDigestOnly() : use).value();
    log.append(IdempotencyKeyRecord.KEY, value, IdempotencyKeyRecord.HEADERS, null);
    uncommitted.put(name, value);
    return left < 0 ? room : left;
  }

  /** Returns when the oldest keys expire, in monotonic cluster time. */
  public long nextExpiry() {
    return periods.isEmpty()
        ? NEVER
        : periods.getFirst().latestMs + retentionMs();
  }

  private boolean hasExpired(long usedMs) {
    return clusterTime.read() > usedMs + retentionMs();
  }

  private long retentionMs() {
    // Use the longer retention, because another release may have promised it to its clients.
    long ms =
        Math.max(logic.settings().idempotencyMs(), host.hosting().retention().idempotencyMs());
    return Math.min(ms, NEVER / 2);
  }

  public void timePassed() {
    lookup.timePassed();
  }

  /** Appends a tombstone that removes the expired keys, unless an earlier such tombstone is still uncommitted. */
  public void removeExpired(ReplicatedStateLog log) {
    long below = 0;
    for (Period period : periods) {
      if (!hasExpired(period.latestMs)) {
        break;
      }
      below = period.endOffset;
    }
    if (below > 0 && !isRemoving) {
      isRemoving = true;
      log.append(IdempotencyKeyRecord.KEY, null, List.of(KeepFromHeader.header(below)), null);
      log.endGroup();
    }
  }

  public void stepDown() {
    uncommitted.clear();
    isRemoving = false;
  }

  public long bytes() {
    return index.bytes();
  }

  public void writeCheckpoint(CheckpointWriter out) {
    out.fields.list(
        periods, (to, it) -> to.number(it.firstMs).number(it.latestMs).number(it.endOffset));
    index.writeCheckpoint(out);
  }

  public void readCheckpoint(CheckpointReader in) {
    for (long left = in.fields.number(); left > 0; left--) {
      Period period = new Period(in.fields.number());
      period.latestMs = in.fields.number();
      period.endOffset = in.fields.number();
      periods.add(period);
    }
    index.readCheckpoint(in);
    memory.set(index.bytes());
  }
}
