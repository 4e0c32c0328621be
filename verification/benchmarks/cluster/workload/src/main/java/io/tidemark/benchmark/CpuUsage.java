package io.tidemark.benchmark;

import java.util.List;
import java.util.stream.IntStream;

/**
 * The CPU time of another system's client and of each of its nodes, in nanoseconds. The total
 * limits the rate on a shared host, whereas the busiest node limits it on separate hosts.
 */
record CpuUsage(long clientNanos, List<Long> nodeNanos) {
  /** Returns what this process and the nodes have used since they started. */
  static CpuUsage of(Nodes nodes) {
    return new CpuUsage(
        nanosOf(ProcessHandle.current()), nodes.handles().stream().map(CpuUsage::nanosOf).toList());
  }

  private static long nanosOf(ProcessHandle process) {
    return process.info().totalCpuDuration().orElseThrow().toNanos();
  }

  CpuUsage since(CpuUsage earlier) {
    return new CpuUsage(
        clientNanos - earlier.clientNanos,
        IntStream.range(0, nodeNanos.size())
            .mapToObj(node -> nodeNanos.get(node) - earlier.nodeNanos.get(node))
            .toList());
  }

  long allNodesNanos() {
    return nodeNanos.stream().mapToLong(it -> it).sum();
  }

  long busiestNodeNanos() {
    return nodeNanos.stream().mapToLong(it -> it).max().orElseThrow();
  }
}
