package io.tidemark.bench.chaos;

import io.tidemark.bench.chaos.fault.ChaosFault;
import io.tidemark.bench.chaos.workload.OperationTimeline;
import io.tidemark.bench.chaos.workload.ViolationLog;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The events of a run, for the figures and the chart. Times are {@link System#nanoTime}. */
public final class ChaosRunLog {
  /** A fault, as it took place. */
  record Span(ChaosFault fault, long start, long end) {}

  /**
   * An episode, up to its recovery.
   *
   * @param stallsMs the longest stall of each load
   * @param ended the nodes that ended by themselves
   */
  public record Outcome(boolean oneSickNode, Map<String, Long> stallsMs, Set<Integer> ended) {}

  final Map<String, OperationTimeline> timelines = new LinkedHashMap<>();
  final Map<String, ViolationLog> findings = new LinkedHashMap<>();
  final List<Span> spans = new ArrayList<>();
  final List<Outcome> outcomes = new ArrayList<>();
  final List<NodeResourceSample> resources = new ArrayList<>();
  long start;
  long end;

  /** By the name of the load. */
  public Map<String, OperationTimeline> timelines() {
    return timelines;
  }

  /** By the name of the load, and for the cluster. */
  public Map<String, ViolationLog> findings() {
    return findings;
  }

  public List<Outcome> outcomes() {
    return outcomes;
  }

  public List<NodeResourceSample> resources() {
    return resources;
  }

  public int faults() {
    return spans.size();
  }

  ViolationLog findingsOf(String name) {
    return findings.computeIfAbsent(name, it -> new ViolationLog());
  }

  /** Seconds since the first episode began. */
  double secondsAt(long time) {
    return (time - start) / 1e9;
  }

  public String resourcesAsCsv() {
    StringBuilder csv = new StringBuilder("seconds,node,heapBytes,threads,openFiles\n");
    for (NodeResourceSample it : resources) {
      csv.append(
          "%s,%s,%s,%s,%s\n"
              .formatted(
                  Math.round(secondsAt(it.at())),
                  it.node(),
                  it.heapBytes(),
                  it.threads(),
                  it.openFiles()));
    }
    return csv.toString();
  }
}
