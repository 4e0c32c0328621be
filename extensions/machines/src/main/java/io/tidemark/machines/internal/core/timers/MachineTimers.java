package io.tidemark.machines.internal.core.timers;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.Objects.requireNonNull;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamIndex;
import io.tidemark.machines.internal.core.model.MachineFailure;
import io.tidemark.machines.internal.core.model.MonotonicClusterTime;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Indexes the committed timers of a partition's state machines. Every replica keeps this index, so
 * that a new leader can continue the work after a failover (M13).
 *
 * <p>To save memory, an index entry holds the due time and the log offset, but not the command to
 * run. The leader reads the command from the log, or from a cache of recently started timers. This
 * class also owns that cache.
 *
 * <p>Invariant: an entry that the leader is processing is not handed out as due again until it is
 * rescheduled or the leadership changes.
 */
public final class MachineTimers {
  /** The peak heap size per timer, reached while the index grows. It includes the queues. */
  private static final int TIMER_BYTES = 50;

  /**
   * Each queue holds one timer per this many bytes of index. A larger index is thus scanned less
   * often, and the cost per timer stays constant.
   */
  private static final int INDEX_BYTES_PER_QUEUED_TIMER = 4 << 10;

  final ShortTimerCache shortTimerCache;

  private final StreamIndex index;
  private final MonotonicClusterTime clusterTime;
  private final MemoryAccount memory;

  /** The earliest timers of each kind. The queues are filled only when a leader reads them. */
  private final Map<TimerIndexEntry.Kind, EarliestTimersQueue> queues =
      new EnumMap<>(TimerIndexEntry.Kind.class);

  /** The record offsets of the timers that the leader is processing. */
  private final Set<Long> claimedOffsets = new HashSet<>();

  private int parkedCount;

  public MachineTimers(MonotonicClusterTime clusterTime, MemoryAccount memory, UUID salt) {
    this.index = new StreamIndex(salt);
    this.clusterTime = clusterTime;
    this.memory = memory;
    this.shortTimerCache = new ShortTimerCache(memory);
    reset();
  }

  /**
   * Forgets which timers were running or had failed, so that they are due immediately when this
   * replica next becomes the leader.
   */
  void reset() {
    claimedOffsets.clear();
    shortTimerCache.clear();
    for (TimerIndexEntry.Kind kind : TimerIndexEntry.Kind.values()) {
      queues.put(kind, newQueue(kind));
    }
    if (parkedCount > 0) {
      parkedCount = 0;
      index.updateSequenceNrs(
          (bits, offset) -> {
            TimerIndexEntry indexEntry = new TimerIndexEntry(bits, offset);
            return indexEntry.failures() == 0 ? bits : indexEntry.rescheduled(0, 0).bits();
          });
    }
  }

  private EarliestTimersQueue newQueue(TimerIndexEntry.Kind kind) {
    return new EarliestTimersQueue(
        it -> forEachUnclaimed(kind, it),
        () -> 1 + (int) (index.bytes() / INDEX_BYTES_PER_QUEUED_TIMER));
  }

  private EarliestTimersQueue queueOf(TimerIndexEntry.Kind kind) {
    return requireNonNull(queues.get(kind), "every kind of timer has a queue");
  }

  /** Visits the entries of one kind, except those that the leader is processing. */
  private void forEachUnclaimed(TimerIndexEntry.Kind kind, Consumer<TimerIndexEntry> visitor) {
    index.forEach(
        entry -> {
          TimerIndexEntry indexEntry = TimerIndexEntry.of(entry);
          if (indexEntry.kind() == kind && !isClaimed(indexEntry)) {
            visitor.accept(indexEntry);
          }
        });
  }

  public boolean contains(String machineId, String timerKey) {
    return find(TimerRecord.recordKeyOf(machineId, timerKey)) != null;
  }

  /** Applies a committed record, and returns the entry that it replaces or removes, or null. */
  public @Nullable TimerIndexEntry apply(Record record) {
    TimerIndexEntry replaced = find(record.requireKey());
    if (replaced != null) {
      dequeue(replaced);
      shortTimerCache.remove(replaced.offset());
    }
    if (record.value() == null) {
      index.remove(record.requireKey());
    } else {
      TimerRecord timer = TimerRecord.read(record.value());
      TimerIndexEntry indexEntry =
          TimerIndexEntry.of(timer, record.offset(), record.value().remaining());
      index.put(record.requireKey(), new StreamHead(indexEntry.bits(), indexEntry.offset()));
      enqueue(indexEntry);
      clusterTime.adoptLoggedReading(timer.startedMs());
    }
    updateMemoryAccount();
    return replaced;
  }

  private void updateMemoryAccount() {
    long indexBytes = Math.max(index.bytes(), (long) TIMER_BYTES * size());
    memory.set(shortTimerCache.bytes() + indexBytes);
  }

  private void dequeue(TimerIndexEntry indexEntry) {
    queueOf(indexEntry.kind()).remove(indexEntry);
    claimedOffsets.remove(indexEntry.offset());
    parkedCount -= Integer.signum(indexEntry.failures());
  }

  private void enqueue(TimerIndexEntry indexEntry) {
    queueOf(indexEntry.kind()).add(indexEntry);
    parkedCount += Integer.signum(indexEntry.failures());
  }

  /** Returns the committed timer with this record key, or null. */
  @Nullable TimerIndexEntry find(ByteBuffer key) {
    StreamHead head = index.get(key);
    return head.offset() < 0 ? null : TimerIndexEntry.of(head);
  }

  /** Returns when the next timer of this kind is due, on the clock that the kind uses. */
  long nextDueMs(TimerIndexEntry.Kind kind) {
    TimerIndexEntry first = queueOf(kind).first();
    return first == null ? NEVER : first.dueMs();
  }

  /**
   * Removes the earliest timer of this kind from its queue, and returns it for processing. It is
   * not handed out again unless it is rescheduled.
   */
  TimerIndexEntry claim(TimerIndexEntry.Kind kind) {
    TimerIndexEntry first = queueOf(kind).first();
    if (first == null) {
      throw new IllegalStateException("a timer must be due before it is claimed");
    }
    queueOf(kind).remove(first);
    claimedOffsets.add(first.offset());
    return first;
  }

  /** Returns whether the leader is processing this timer. */
  boolean isClaimed(TimerIndexEntry indexEntry) {
    return claimedOffsets.contains(indexEntry.offset());
  }

  /**
   * Reschedules a timer in memory, without writing to the log.
   *
   * @param key the timer's record key, or null if the record is unreadable, in which case the whole
   *     index is scanned
   */
  void reschedule(@Nullable ByteBuffer key, TimerIndexEntry from, TimerIndexEntry to) {
    dequeue(from);
    if (key == null) {
      index.updateSequenceNrs((bits, offset) -> offset == to.offset() ? to.bits() : bits);
    } else {
      index.put(key, new StreamHead(to.bits(), to.offset()));
    }
    enqueue(to);
  }

  /** Fails with {@code MEMORY_FULL} unless there is memory to index this many more timers. */
  void requireMemory(int additionalTimers) {
    if (!memory.hasRoom((long) TIMER_BYTES * additionalTimers)) {
      throw new MachineFailure(
          ErrorCode.MEMORY_FULL,
          "its partition has %s timers, and %s".formatted(size(), memory.rejectionMessage()));
    }
  }

  public int size() {
    return index.size();
  }

  /**
   * Returns the number of entries that have failed and wait for a retry. Only a leader knows of
   * failures.
   */
  public int parkedCount() {
    return parkedCount;
  }

  public void writeCheckpoint(CheckpointWriter out) {
    out.addIndex(index);
    out.fields.writeVarlong(parkedCount);
  }

  public void readCheckpoint(CheckpointReader in) {
    in.readIndex(index);
    parkedCount = (int) in.fields.readVarlong();
    // A leader's checkpoint contains failure counts and retry times that applied only to its epoch.
    reset();
    updateMemoryAccount();
  }
}
