package io.tidemark.chaos;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.tidemark.chaos.fault.ChaosFault;
import io.tidemark.chaos.fault.FaultKind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Finds the longest stall of writes, and the fault during which it happened. Without a majority of
 * the three nodes, writes must wait for as long as the test keeps the nodes away, which says
 * nothing about Tidemark. The meter therefore also finds the longest part of a stall during which a
 * majority was available. This class is thread-safe.
 *
 * <p>A majority is available while two nodes have started their actor systems, have no fault, and
 * are separated neither from each other nor from the clients. It does not matter whether Tidemark
 * considers them ready, because a node that is slow to return to service is what the meter has to
 * reveal.
 */
final class WriteStallMeter {
  /**
   * A period without a successful write, or a part of such a period.
   *
   * @param cause the faults that were active, or had just ended, for the largest part of it
   */
  record Stall(long startNanos, long endNanos, String cause) {
    long nanos() {
      return endNanos - startNanos;
    }

    long millis() {
      return NANOSECONDS.toMillis(nanos());
    }
  }

  /** A period with the same faults and nodes, which lasts until the next phase starts. */
  private record Phase(long startNanos, boolean hasMajority, String cause) {}

  private static final String NO_FAULT = "before the first fault";

  private final LongSupplier clock;
  private final List<Phase> phases = new ArrayList<>();
  private final List<ChaosFault> activeFaults = new ArrayList<>();
  private Set<Integer> startedNodes;
  private String cause = NO_FAULT;
  private Stall longest = new Stall(0, 0, NO_FAULT);
  private Stall longestWithMajority = longest;

  /** Creates a meter that ignores the time before now. */
  WriteStallMeter(LongSupplier clock, Set<Integer> startedNodes) {
    this.clock = clock;
    this.startedNodes = startedNodes;
    beginPhase();
  }

  synchronized void faultBegan(ChaosFault fault) {
    activeFaults.add(fault);
    cause = describeActiveFaults();
    beginPhase();
  }

  synchronized void faultEnded(ChaosFault fault) {
    activeFaults.remove(fault);
    cause =
        "after " + fault.label() + (activeFaults.isEmpty() ? "" : ", " + describeActiveFaults());
    beginPhase();
  }

  synchronized void setStartedNodes(Set<Integer> nodes) {
    if (!nodes.equals(startedNodes)) {
      startedNodes = nodes;
      beginPhase();
    }
  }

  private String describeActiveFaults() {
    return activeFaults.stream()
        .map(ChaosFault::label)
        .collect(Collectors.joining(" with ", "during ", ""));
  }

  private void beginPhase() {
    phases.add(new Phase(clock.getAsLong(), hasMajority(), cause));
  }

  private boolean hasMajority() {
    Set<Integer> healthy = new HashSet<>(startedNodes);
    List<Set<Integer>> separatedPairs = new ArrayList<>();
    for (ChaosFault fault : activeFaults) {
      if (fault.kind().component() == FaultKind.Component.LINK) {
        separatedPairs.add(Set.of(fault.node(), fault.peer()));
      } else if (fault.kind().component() == FaultKind.Component.CLIENTS) {
        return false;
      } else {
        healthy.remove(fault.node());
      }
    }
    return healthy.size() >= 2 && !separatedPairs.contains(healthy);
  }

  /** Records a period in which a write to some partition was waiting and none succeeded. */
  synchronized void recordStall(long startNanos, long endNanos) {
    if (endNanos - startNanos <= longestWithMajority.nanos()) {
      return;
    }
    List<Stall> parts = new ArrayList<>();
    List<Stall> partsWithMajority = new ArrayList<>();
    for (int i = 0; i < phases.size(); i++) {
      Phase phase = phases.get(i);
      long phaseEndNanos = i + 1 < phases.size() ? phases.get(i + 1).startNanos() : endNanos;
      Stall part =
          new Stall(
              Math.max(startNanos, phase.startNanos()),
              Math.min(endNanos, phaseEndNanos),
              phase.cause());
      if (part.nanos() <= 0) {
        continue;
      }
      parts.add(part);
      if (phase.hasMajority()) {
        partsWithMajority.add(part);
        longestWithMajority = longerOf(longestWithMajority, join(partsWithMajority));
      } else {
        partsWithMajority.clear();
      }
    }
    if (!parts.isEmpty()) {
      longest = longerOf(longest, join(parts));
    }
  }

  /** Joins consecutive parts of a stall, and attributes the result to the longest part's cause. */
  private static Stall join(List<Stall> parts) {
    return new Stall(
        parts.get(0).startNanos(),
        parts.get(parts.size() - 1).endNanos(),
        parts.stream().reduce(WriteStallMeter::longerOf).orElseThrow().cause());
  }

  private static Stall longerOf(Stall one, Stall other) {
    return other.nanos() > one.nanos() ? other : one;
  }

  synchronized Stall longest() {
    return longest;
  }

  synchronized Stall longestWithMajority() {
    return longestWithMajority;
  }
}
