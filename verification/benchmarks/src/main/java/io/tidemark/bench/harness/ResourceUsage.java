package io.tidemark.bench.harness;

import io.tidemark.bench.harness.NodeCounters.Counts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A snapshot of the CPU time and disk writes of a benchmark's client, nodes and host. {@link
 * ResourceUsageDelta} subtracts two snapshots to get the cost of a measurement.
 *
 * @param client the CPU seconds of this process
 * @param nodes each node's usage, ordered by node ID
 * @param bytesWritten the bytes that all processes have written to the host's disks
 */
public record ResourceUsage(
    double client, List<Node> nodes, HostStatistics.CpuTime machine, long bytesWritten) {

  /**
   * @param cpu seconds
   */
  public record Node(double cpu, Counts counts) {}

  public static ResourceUsage of(BenchCluster cluster) throws Exception {
    List<Node> nodes = new ArrayList<>();
    for (int id : BenchCluster.IDS) {
      ProcessHandle process = cluster.nodes().process(id).toHandle();
      nodes.add(new Node(cpuOf(process), cluster.countsOf(id, false)));
    }
    return new ResourceUsage(
        cpuOf(ProcessHandle.current()),
        nodes,
        HostStatistics.cpuTime(),
        HostStatistics.bytesWritten());
  }

  public static double cpuOf(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e9;
  }
}
