package io.tidemark.machine.internal.core.timers;

import io.tidemark.machine.internal.core.model.TimerRecord;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The classes and the ages of a partition's committed calls. The timers' index has the calls. */
public final class PendingExternalCalls {
  private static final long COHORT_MS = 1_000;
  private static final int COHORT_BYTES = 90;

  /** The calls that began within a second. */
  private static final class Cohort {
    private final long startedMs;
    private int calls;

    Cohort(long startedMs) {
      this.startedMs = startedMs;
    }
  }

  private final Map<String, Integer> classes = new HashMap<>();

  /** By the offset of the first call. */
  private final NavigableMap<Long, Cohort> cohorts = new TreeMap<>();

  private int size;

  /** Returns the number of the call's class. Classes beyond the limit share the last number. */
  int add(TimerRecord call, long offset) {
    if (size++ == 0 || call.startedMs() - cohorts.lastEntry().getValue().startedMs >= COHORT_MS) {
      cohorts.put(offset, new Cohort(call.startedMs()));
    }
    cohorts.lastEntry().getValue().calls++;
    String type = call.timer().command().type();
    if (classes.size() < TimerIndexEntry.MAX_CALL_CLASS) {
      classes.putIfAbsent(type, classes.size() + 1);
    }
    return classes.getOrDefault(type, TimerIndexEntry.MAX_CALL_CLASS);
  }

  void remove(long offset) {
    size--;
    Map.Entry<Long, Cohort> cohort = cohorts.floorEntry(offset);
    if (--cohort.getValue().calls == 0) {
      cohorts.remove(cohort.getKey());
    }
  }

  /** Their numbers begin at 1. */
  int classes() {
    return classes.size();
  }

  public int size() {
    return size;
  }

  long bytes() {
    return (long) COHORT_BYTES * cohorts.size();
  }

  public ExternalCallsStatus status(long nowMs) {
    return size == 0
        ? ExternalCallsStatus.NONE
        : new ExternalCallsStatus(
            size, Math.max(0, nowMs - cohorts.firstEntry().getValue().startedMs));
  }
}
