package io.tidemark.machine.core;

import io.tidemark.protocol.Parts;
import io.tidemark.record.NewerVersionException;
import io.tidemark.record.Record;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The timers of a partition's machines (M13). Each is a record with a key of its own, so it stays
 * in the heap when its machine leaves it. Only a leader knows when they are due.
 */
final class MachineTimers {
  static final char KIND = 't';
  private static final int VERSION = 1;
  private static final long NANOS_PER_MS = 1_000_000;

  /** A machine's timer. */
  record Stored(String id, MachineLogic.Timer timer) {
    ByteBuffer key() {
      return MachineRecords.key(KIND, id, timer.key());
    }

    /** Null for a cancellation. */
    ByteBuffer value() {
      if (timer.command() == null) {
        return null;
      }
      FieldWriter out = new FieldWriter().number(VERSION).text(id).text(timer.key());
      return timer.command().end(out.number(timer.delayMs()).number(timer.atMs()));
    }

    static Stored read(ByteBuffer value) {
      FieldReader in = new FieldReader(Parts.copyOf(value));
      NewerVersionException.check("timer", (int) in.number(), VERSION);
      String id = in.text();
      String key = in.text();
      long delayMs = in.number();
      long atMs = in.number();
      return new Stored(id, new MachineLogic.Timer(key, Payload.read(in), delayMs, atMs));
    }
  }

  /**
   * @param at on the monotonic clock in ns, or on the wall clock in ms
   */
  private record Due(Stored stored, boolean isWallClock, long at, long order) {}

  private static final Comparator<Due> EARLIEST =
      Comparator.comparingLong(Due::at).thenComparingLong(Due::order);

  private final Map<ByteBuffer, Stored> committed = new LinkedHashMap<>();

  /** The leader's timers, including uncommitted changes. */
  private final Map<ByteBuffer, Due> newest = new HashMap<>();

  private final NavigableSet<Due> byDelay = new TreeSet<>(EARLIEST);
  private final NavigableSet<Due> byTime = new TreeSet<>(EARLIEST);
  private long order;

  void apply(Record record) {
    if (record.value() == null) {
      committed.remove(record.key());
    } else {
      committed.put(Parts.copyOf(record.key()), Stored.read(record.value()));
    }
  }

  /** Each delay starts again, because clocks of different nodes cannot be compared. */
  void lead(long now) {
    committed.values().forEach(it -> change(it, now));
  }

  void stepDown() {
    newest.clear();
    byDelay.clear();
    byTime.clear();
  }

  boolean exists(Stored timer) {
    return newest.containsKey(timer.key());
  }

  /** The leader has appended this start or cancellation. */
  void change(Stored stored, long now) {
    MachineLogic.Timer timer = stored.timer();
    if (timer.command() == null) {
      put(stored, null);
    } else if (timer.atMs() >= 0) {
      put(stored, new Due(stored, true, timer.atMs(), order++));
    } else {
      postpone(stored, now + timer.delayMs() * NANOS_PER_MS);
    }
  }

  void postpone(Stored stored, long until) {
    put(stored, new Due(stored, false, until, order++));
  }

  private void put(Stored stored, Due due) {
    Due old = due == null ? newest.remove(stored.key()) : newest.put(stored.key(), due);
    if (old != null) {
      (old.isWallClock() ? byTime : byDelay).remove(old);
    }
    if (due != null) {
      (due.isWallClock() ? byTime : byDelay).add(due);
    }
  }

  /** The timers that are due; at most {@code limit} for each clock. */
  List<Stored> due(long now, long wallClockMs, int limit) {
    return Stream.concat(
            byDelay.stream().takeWhile(it -> it.at() <= now).limit(limit),
            byTime.stream().takeWhile(it -> it.at() <= wallClockMs).limit(limit))
        .map(Due::stored)
        .toList();
  }

  boolean isAnyDue(long now, long wallClockMs) {
    return !byDelay.isEmpty() && byDelay.first().at() <= now
        || !byTime.isEmpty() && byTime.first().at() <= wallClockMs;
  }

  /** Returns false after a command has cancelled or replaced the timer. */
  @SuppressWarnings("ReferenceEquality") // An equal timer that was started later is not due yet.
  boolean isCurrent(Stored stored) {
    Due due = newest.get(stored.key());
    return due != null && due.stored() == stored;
  }

  int size() {
    return committed.size();
  }
}
