package io.tidemark.machines.internal.core.idempotency;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.KeepFromHeader;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.ReplicatedStateLog;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.model.MachineCall;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MachineLogic;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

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
  private final ReplicatedStateContext context;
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

  private boolean hasUncommittedRemoval;

  public IdempotencyKeys(
      MachineLogic<?> logic,
      ReplicatedStateContext context,
      MonotonicClusterTime clusterTime,
      UUID salt) {
    this.logic = logic;
    this.context = context;
    this.clusterTime = clusterTime;
    this.memory = context.openMemoryAccount(MemoryCategory.KEYS);
    this.index = new IdempotencyKeyIndex(salt, logic.settings().keyHashBits());
    this.lookup = new IdempotencyKeyLookup(context, index);
  }

  /**
   * Applies a committed record, which either adds a key or, if it is a tombstone, removes the
   * expired keys.
   */
  public void apply(Record record) {
    if (record.value() == null) {
      long keepFromOffset = KeepFromHeader.keepFromOffset(record);
      index.removeBelow(keepFromOffset);
      periods.removeIf(it -> it.endOffset <= keepFromOffset);
      hasUncommittedRemoval = false;
    } else {
      add(IdempotencyKeyRecord.read(record.value()), record.offset());
    }
    memory.set(index.heapBytes());
  }

  /** Indexes a committed key, and adds it to the newest group of keys that expire together. */
  private void add(IdempotencyKeyRecord keyRecord, long offset) {
    clusterTime.adoptLoggedReading(keyRecord.usedAtMs());
    index.add(keyRecord.qualifiedKey(), offset);
    if (!uncommitted.isEmpty()) {
      uncommitted.remove(keyRecord.qualifiedKey());
    }
    long periodMs = Math.max(MIN_PERIOD_MS, retentionMs() / PERIODS_PER_RETENTION);
    if (periods.isEmpty() || keyRecord.usedAtMs() - periods.getLast().firstMs >= periodMs) {
      periods.add(new Period(keyRecord.usedAtMs()));
    }
    Period period = periods.getLast();
    period.latestMs = Math.max(period.latestMs, keyRecord.usedAtMs());
    period.endOffset = offset + 1;
  }

  /**
   * Returns whether an earlier command may have used the key, and starts the log reads needed to
   * find out. If true, call {@link #findOriginalReply} instead of running the command.
   */
  public boolean mayBeDuplicate(ByteBuffer qualifiedKey) {
    if (uncommitted.containsKey(qualifiedKey)) {
      return true;
    }
    IdempotencyKeyLookup.Result result = lookup.find(qualifiedKey);
    return result == null
        || result.error() != ErrorCode.NONE
        || (result.keyRecord() != null && !hasExpired(result.keyRecord().usedAtMs()));
  }

  /**
   * Returns the reply of the earlier command with the same idempotency key, or null while its
   * record is being read. Call this only if {@link #mayBeDuplicate} has returned true.
   *
   * @throws MachineFailure if the key belongs to another command, or its record is unreadable
   */
  public @Nullable ByteBuffer findOriginalReply(MachineCall request, ByteBuffer qualifiedKey) {
    IdempotencyKeyRecord keyRecord = findLatestRecord(qualifiedKey);
    if (keyRecord == null) {
      return null;
    }
    Payload original = keyRecord.command();
    if (keyRecord.hasIdenticalCommand(request.message())
        || (original != null && isSameCommand(original, request.message()))) {
      return keyRecord.reply();
    }
    throw new MachineFailure(
        ErrorCode.IDEMPOTENCY_KEY_REUSED,
        "its idempotency key '%s' belongs to a different command, which has run (%s). Give each command its own key, and repeat it unchanged"
            .formatted(
                request.key(),
                original == null
                    ? "it was too large to keep, so its bytes must be equal"
                    : original.type()));
  }

  /**
   * Returns the record of the latest command with this key, or null if there is none or it is still
   * being read. Fails if the record is unreadable.
   */
  private @Nullable IdempotencyKeyRecord findLatestRecord(ByteBuffer qualifiedKey) {
    ByteBuffer uncommittedValue = uncommitted.get(qualifiedKey);
    if (uncommittedValue != null) {
      return IdempotencyKeyRecord.read(uncommittedValue);
    }
    IdempotencyKeyLookup.Result result = lookup.find(qualifiedKey);
    if (result != null && result.error() != ErrorCode.NONE) {
      throw new MachineFailure(
          ErrorCode.MACHINE_UNAVAILABLE,
          "an earlier command may have run with its idempotency key, and the leader cannot read that from its log: %s. Repeat the command later, with the same key"
              .formatted(result.error()));
    }
    return result == null ? null : result.keyRecord();
  }

  /**
   * Deserializes two commands whose bytes differ, and returns whether they have the same content.
   */
  private boolean isSameCommand(Payload original, Payload repeated) {
    try {
      return MachineFailure.runGuarded(() -> logic.isSameCommand(original, repeated));
    } catch (MachineFailure e) {
      throw e.withCapabilityIfUnreadable(original, logic)
          .withCapabilityIfUnreadable(repeated, logic);
    }
  }

  /**
   * Fails with {@code MEMORY_FULL} unless the index has memory for the uncommitted keys and one
   * more.
   */
  public void requireMemory() {
    if (!memory.hasRoom(Long.BYTES * (uncommitted.size() + 1L))) {
      throw new MachineFailure(ErrorCode.MEMORY_FULL, memory.rejectionMessage());
    }
  }

  /**
   * Appends the key's record, with only a digest of the command if the command does not fit.
   *
   * @param remainingBytes how many more bytes can be committed atomically with the command's events
   * @return how many of those bytes are left
   */
  public long append(
      ByteBuffer qualifiedKey,
      Payload command,
      ByteBuffer reply,
      long remainingBytes,
      ReplicatedStateLog log) {
    long bytesAfterCommand =
        remainingBytes - 3L * command.type().length() - command.bytes().remaining();
    IdempotencyKeyRecord keyRecord =
        new IdempotencyKeyRecord(qualifiedKey, clusterTime.nowMs(), reply, 0, command);
    ByteBuffer value = (bytesAfterCommand < 0 ? keyRecord.withDigestOnly() : keyRecord).encode();
    log.append(IdempotencyKeyRecord.KEY, value, IdempotencyKeyRecord.HEADERS, null);
    uncommitted.put(qualifiedKey, value);
    return bytesAfterCommand < 0 ? remainingBytes : bytesAfterCommand;
  }

  /** Returns when the oldest keys expire, in monotonic cluster time. */
  public long nextExpiryMs() {
    return periods.isEmpty() ? NEVER : periods.getFirst().latestMs + retentionMs();
  }

  private boolean hasExpired(long usedAtMs) {
    return clusterTime.nowMs() > usedAtMs + retentionMs();
  }

  private long retentionMs() {
    // Use the longer retention, because another release may have promised it to its clients.
    long retentionMs =
        Math.max(logic.settings().idempotencyMs(), context.hosting().retention().idempotencyMs());
    return Math.min(retentionMs, NEVER / 2);
  }

  public void handleTimePassed() {
    lookup.handleTimePassed();
  }

  /**
   * Appends a tombstone that removes the expired keys, unless an earlier such tombstone is still
   * uncommitted.
   */
  public void removeExpired(ReplicatedStateLog log) {
    long keepFromOffset = 0;
    for (Period period : periods) {
      if (!hasExpired(period.latestMs)) {
        break;
      }
      keepFromOffset = period.endOffset;
    }
    if (keepFromOffset > 0 && !hasUncommittedRemoval) {
      hasUncommittedRemoval = true;
      log.append(
          IdempotencyKeyRecord.KEY, null, List.of(KeepFromHeader.header(keepFromOffset)), null);
      log.endGroup();
    }
  }

  public void stepDown() {
    uncommitted.clear();
    hasUncommittedRemoval = false;
  }

  public long heapBytes() {
    return index.heapBytes();
  }

  public void writeCheckpoint(CheckpointWriter out) {
    out.fields.writeList(
        periods,
        (to, it) ->
            to.writeVarlong(it.firstMs).writeVarlong(it.latestMs).writeVarlong(it.endOffset));
    index.writeCheckpoint(out);
  }

  public void readCheckpoint(CheckpointReader in) {
    for (long remaining = in.fields.readVarlong(); remaining > 0; remaining--) {
      Period period = new Period(in.fields.readVarlong());
      period.latestMs = in.fields.readVarlong();
      period.endOffset = in.fields.readVarlong();
      periods.add(period);
    }
    index.readCheckpoint(in);
    memory.set(index.heapBytes());
  }
}
