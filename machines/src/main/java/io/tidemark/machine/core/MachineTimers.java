package io.tidemark.machine.core;

import io.tidemark.common.ErrorCode;
import io.tidemark.memory.MemoryAccount;
import io.tidemark.record.Record;
import io.tidemark.stream.Head;
import io.tidemark.stream.StreamIndex;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The committed timers and calls of a partition (M13, E8). They stay in the log, and an index has a
 * {@link Due} for each.
 *
 * <p>Invariant: each timer is either in the queue of its kind or class, or the leader has taken it.
 */
final class MachineTimers {
  /** At most, while the index grows. It includes the queues. */
  private static final int TIMER_BYTES = 50;

  /** A queue holds one timer for this much of the index, so searches cost the same at any size. */
  private static final int SEARCHED_BYTES = 4 << 10;

  final ShortTimers recent;
  final PendingCalls calls = new PendingCalls();

  private final StreamIndex index;
  private final Stopwatch stopwatch;
  private final MemoryAccount memory;

  /** They stay empty until a leader asks them. */
  private final Map<Due.Kind, DueQueue> queues = new EnumMap<>(Due.Kind.class);

  private final Map<Integer, DueQueue> callQueues = new HashMap<>();

  /** By offset. */
  private final Set<Long> taken = new HashSet<>();

  private int parked;
  private int callsAndResults;
  private long heldBytes;

  MachineTimers(Stopwatch stopwatch, MemoryAccount memory, UUID salt) {
    this.index = StreamIndex.grouped(salt, MachineRecords::ownerOf);
    this.stopwatch = stopwatch;
    this.memory = memory;
    this.recent = new ShortTimers(memory);
    reset();
  }

  /** Forgets what a leader has taken and parked, so that the next one tries all at once. */
  void reset() {
    taken.clear();
    recent.clear();
    callQueues.clear();
    for (Due.Kind kind : Due.Kind.values()) {
      queues.put(kind, newQueue(it -> !it.isCall() && it.kind() == kind));
    }
    if (parked > 0) {
      parked = 0;
      index.updateNumbers(
          (bits, offset) -> {
            Due due = new Due(bits, offset);
            return due.failures() == 0 ? bits : due.movedTo(0, 0).bits();
          });
    }
  }

  private DueQueue newQueue(Predicate<Due> has) {
    return new DueQueue(it -> forEach(has, it), () -> 1 + (int) (index.bytes() / SEARCHED_BYTES));
  }

  private DueQueue queueOf(Due due) {
    return due.isCall() ? queueOf(due.callClass()) : queues.get(due.kind());
  }

  private DueQueue queueOf(int callClass) {
    return callQueues.computeIfAbsent(callClass, own -> newQueue(it -> it.callClass() == own));
  }

  private void forEach(Predicate<Due> has, Consumer<Due> visitor) {
    index.forEach(
        entry -> {
          Due due = Due.of(entry);
          if (has.test(due) && !isTaken(due)) {
            visitor.accept(due);
          }
        });
  }

  /** Some may be of another machine, whose ID has the same hash. */
  void forEachOf(String id, Consumer<Due> visitor) {
    index.forEachIn(
        MachineRecords.ownerOf(TimerRecord.keyOf(id, "")), it -> visitor.accept(Due.of(it)));
  }

  /** Returns the timer that the record ends; or null. */
  Due apply(Record record) {
    Due old = find(record.key());
    if (old != null) {
      dequeue(old);
      recent.remove(old.offset());
      if (old.isCall()) {
        calls.remove(old.offset());
      }
    }
    if (CallRecords.isRecordKey(record.key())) {
      callsAndResults += Boolean.compare(record.value() != null, old != null);
    }
    if (record.value() == null) {
      index.remove(record.key());
    } else {
      TimerRecord timer = TimerRecord.read(record.value());
      int bytes = record.value().remaining();
      Due due =
          CallRecords.isCall(timer)
              ? Due.ofCall(timer, record.offset(), bytes, calls.add(timer, record.offset()))
              : Due.of(timer, record.offset(), bytes);
      index.put(record.key(), new Head(due.bits(), due.offset()));
      enqueue(due);
      stopwatch.applied(timer.startedMs());
    }
    hold(0);
    return old;
  }

  /** Counts more or fewer bytes of calls that a leader has in its heap. */
  void hold(long change) {
    heldBytes += change;
    long indexed = Math.max(index.bytes(), (long) TIMER_BYTES * size());
    memory.set(heldBytes + calls.bytes() + recent.bytes() + indexed);
  }

  boolean hasRoom(long bytes) {
    return memory.hasRoom(bytes);
  }

  private void dequeue(Due due) {
    queueOf(due).remove(due);
    taken.remove(due.offset());
    parked -= Integer.signum(due.failures());
  }

  private void enqueue(Due due) {
    queueOf(due).add(due);
    parked += Integer.signum(due.failures());
  }

  /** Null without one. */
  Due find(ByteBuffer key) {
    return Due.of(index.get(key));
  }

  /** When the next timer of this kind is due, on its clock. */
  long nextMs(Due.Kind kind) {
    Due first = queues.get(kind).first();
    return first == null ? Stopwatch.NEVER : first.atMs();
  }

  /** Takes the next timer from its queue, until it is moved or a committed record ends it. */
  Due take(Due.Kind kind) {
    Due first = queues.get(kind).first();
    take(first);
    return first;
  }

  void take(Due due) {
    queueOf(due).remove(due);
    taken.add(due.offset());
  }

  /** Null without one. */
  Due firstCall(int callClass) {
    return queueOf(callClass).first();
  }

  boolean isTaken(Due due) {
    return taken.contains(due.offset());
  }

  /**
   * Gives a timer another turn.
   *
   * @param key null if its record is unreadable; that costs a search
   */
  void move(ByteBuffer key, Due from, Due to) {
    dequeue(from);
    if (key == null) {
      index.updateNumbers((bits, offset) -> offset == to.offset() ? to.bits() : bits);
    } else {
      index.put(key, new Head(to.bits(), to.offset()));
    }
    enqueue(to);
  }

  void requireRoom(int more) {
    if (!memory.hasRoom((long) TIMER_BYTES * more)) {
      throw new CallFailure(
          ErrorCode.MEMORY_FULL,
          "its partition has %s timers and calls, and %s".formatted(size(), memory.refusal()));
    }
  }

  int size() {
    return index.size();
  }

  int callsAndResults() {
    return callsAndResults;
  }

  int parked() {
    return parked;
  }
}
