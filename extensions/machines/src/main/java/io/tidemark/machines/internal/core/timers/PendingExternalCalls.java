package io.tidemark.machines.internal.core.timers;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.stream.CheckpointReader;
import io.tidemark.internal.stream.CheckpointWriter;
import io.tidemark.machines.internal.core.call.ExternalCallProgress;
import io.tidemark.machines.internal.core.model.TimerRecord;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Keeps additional data about a partition's unfinished external calls (side effects such as HTTP
 * requests). The calls themselves are indexed together with the timers, in entries of only two
 * longs. Such an entry has no room for a class name, so this class assigns each Java class of call,
 * such as {@code ChargeCard}, a small number that selects the call's queue. It also tracks when the
 * calls began, so that metrics can report the age of the oldest.
 */
public final class PendingExternalCalls {
  private static final long COHORT_MS = SECONDS.toMillis(1);
  private static final int COHORT_BYTES = 90;
  private static final int ORIGIN_BYTES = 140;

  /**
   * Counts the pending calls that began within one second, which share a start time to save memory.
   */
  private static final class Cohort {
    private final long startedMs;
    private int callCount;

    Cohort(long startedMs) {
      this.startedMs = startedMs;
    }
  }

  /** Where and when a call began whose record has been written again after a failed attempt. */
  private record Origin(long offset, long createdMs) {}

  /**
   * The origins of failed calls, by the offset of the current record. Cohorts exclude these calls.
   */
  private final Map<Long, Origin> origins = new HashMap<>();

  private final TreeSet<Origin> originsByAge =
      new TreeSet<>(Comparator.comparingLong(Origin::offset));

  private final Map<String, Integer> classNumbers = new HashMap<>();

  /** The cohorts, by the offset of the first call in each. */
  private final NavigableMap<Long, Cohort> cohorts = new TreeMap<>();

  private int size;

  /**
   * Registers a call, and returns the number assigned to its class. Classes beyond the limit share
   * the last number.
   */
  int add(TimerRecord call, long offset) {
    ExternalCallProgress progress = call.progress();
    if (progress == null) {
      throw new IllegalStateException(
          "The external call at offset %s has no ID, because a development build with an older storage format wrote it. Start with empty data directories."
              .formatted(offset));
    }
    size++;
    if (progress.hasFailed()) {
      Origin origin = new Origin(progress.firstOffset(), progress.createdMs());
      origins.put(offset, origin);
      originsByAge.add(origin);
    } else {
      if (cohorts.isEmpty()
          || call.startedMs() - cohorts.lastEntry().getValue().startedMs >= COHORT_MS) {
        cohorts.put(offset, new Cohort(call.startedMs()));
      }
      cohorts.lastEntry().getValue().callCount++;
    }
    String type = call.requireCommand().type();
    if (classNumbers.size() < TimerIndexEntry.MAX_CALL_CLASS) {
      classNumbers.putIfAbsent(type, classNumbers.size() + 1);
    }
    return classNumbers.getOrDefault(type, TimerIndexEntry.MAX_CALL_CLASS);
  }

  /** Unregisters the call whose current record is at this offset. */
  void remove(long offset) {
    size--;
    Origin origin = origins.remove(offset);
    if (origin != null) {
      originsByAge.remove(origin);
      return;
    }
    Map.Entry<Long, Cohort> cohort = cohorts.floorEntry(offset);
    if (--cohort.getValue().callCount == 0) {
      cohorts.remove(cohort.getKey());
    }
  }

  /** Returns the offset of the first record of the work whose current record is at this offset. */
  public long firstOffsetOf(long offset) {
    Origin origin = origins.get(offset);
    return origin == null ? offset : origin.offset();
  }

  /** Returns how many request classes have a number. The numbers begin at 1. */
  int classCount() {
    return classNumbers.size();
  }

  public int size() {
    return size;
  }

  long heapBytes() {
    return (long) COHORT_BYTES * cohorts.size() + (long) ORIGIN_BYTES * origins.size();
  }

  public ExternalCallsStatus status(long nowMs) {
    long oldestMs =
        Math.min(
            cohorts.isEmpty() ? nowMs : cohorts.firstEntry().getValue().startedMs,
            originsByAge.isEmpty() ? nowMs : originsByAge.first().createdMs());
    return new ExternalCallsStatus(size, Math.max(0, nowMs - oldestMs));
  }

  void writeCheckpoint(CheckpointWriter out) {
    out.fields
        .writeVarlong(size)
        .writeList(
            classNumbers.entrySet(),
            (to, it) -> to.writeString(it.getKey()).writeVarlong(it.getValue()));
    out.bulk.writeList(
        cohorts.entrySet(),
        (to, it) ->
            to.writeVarlong(it.getValue().startedMs)
                .writeVarlong(it.getValue().callCount)
                .writeVarlong(it.getKey()));
    out.bulk.writeList(
        origins.entrySet(),
        (to, it) ->
            to.writeVarlong(it.getValue().offset())
                .writeVarlong(it.getValue().createdMs())
                .writeVarlong(it.getKey()));
  }

  void readCheckpoint(CheckpointReader in, MemoryAccount memory) {
    size = (int) in.fields.readVarlong();
    in.fields.readList(it -> classNumbers.put(it.readString(), (int) it.readVarlong()));
    in.readBulkList(
        memory,
        it -> {
          Cohort cohort = new Cohort(it.readVarlong());
          cohort.callCount = (int) it.readVarlong();
          cohorts.put(it.readVarlong(), cohort);
          memory.add(COHORT_BYTES);
        });
    in.readBulkList(
        memory,
        it -> {
          Origin origin = new Origin(it.readVarlong(), it.readVarlong());
          origins.put(it.readVarlong(), origin);
          originsByAge.add(origin);
          memory.add(ORIGIN_BYTES);
        });
  }
}
