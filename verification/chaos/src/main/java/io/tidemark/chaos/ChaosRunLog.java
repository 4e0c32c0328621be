package io.tidemark.chaos;

import io.tidemark.chaos.fault.ChaosFault;
import io.tidemark.chaos.workload.OperationTimeline;
import io.tidemark.chaos.workload.ViolationLog;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects what happened during a chaos test, for the final report and chart: the injected faults,
 * each workload's latencies, violated guarantees, and the nodes' resource usage. Times are values
 * of {@link System#nanoTime}.
 */
public final class ChaosRunLog {
  /** An injected fault with the times at which it began and was removed. */
  record FaultPeriod(ChaosFault fault, long startNanos, long endNanos) {}

  /**
   * The effects of one episode of faults, from their injection until the cluster had recovered.
   *
   * @param affectedAtMostOneNode whether the faults affected at most one node
   * @param stallsMs each workload's longest time without progress
   * @param exitedNodes the nodes that shut down or crashed without being stopped by the test
   */
  public record Outcome(
      boolean affectedAtMostOneNode, Map<String, Long> stallsMs, Set<Integer> exitedNodes) {}

  final Map<String, OperationTimeline> timelines = new LinkedHashMap<>();
  final Map<String, ViolationLog> violations = new LinkedHashMap<>();
  final List<FaultPeriod> faultPeriods = new ArrayList<>();
  final List<Outcome> outcomes = new ArrayList<>();
  final List<NodeResourceSample> resources = new ArrayList<>();

  /** The stalls of writes, or null unless the nodes have only the core. */
  WriteStallMeter writeStalls;

  long startNanos;
  long endNanos;

  /** Returns the latencies and failures of each workload, by the workload's name. */
  public Map<String, OperationTimeline> timelines() {
    return timelines;
  }

  /**
   * Returns the violated guarantees by workload name. Those that concern no particular workload
   * have the name {@code cluster}.
   */
  public Map<String, ViolationLog> violations() {
    return violations;
  }

  public List<Outcome> outcomes() {
    return outcomes;
  }

  public List<NodeResourceSample> resources() {
    return resources;
  }

  public int faultCount() {
    return faultPeriods.size();
  }

  ViolationLog violationsOf(String name) {
    return violations.computeIfAbsent(name, it -> new ViolationLog());
  }

  /**
   * Converts a value of {@link System#nanoTime} to seconds since the workloads first ran
   * successfully, just before the first fault.
   */
  double secondsAt(long timeNanos) {
    return (timeNanos - startNanos) / 1e9;
  }

  public String resourcesAsCsv() {
    StringBuilder csv = new StringBuilder("seconds,node,heapBytes,threads,openFiles,diskBytes\n");
    for (NodeResourceSample it : resources) {
      csv.append(
          "%s,%s,%s,%s,%s,%s\n"
              .formatted(
                  Math.round(secondsAt(it.timeNanos())),
                  it.node(),
                  it.heapBytes(),
                  it.threads(),
                  it.openFiles(),
                  it.diskBytes()));
    }
    return csv.toString();
  }
}
