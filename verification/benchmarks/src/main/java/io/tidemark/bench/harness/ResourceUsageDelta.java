package io.tidemark.bench.harness;

import io.tidemark.bench.harness.NodeCounters.Counts;
import io.tidemark.bench.harness.ResourceUsage.Node;
import java.util.ArrayList;
import java.util.List;

/**
 * The CPU time and disk writes that a benchmark used between two {@link ResourceUsage} snapshots.
 * It adds them to the report, as totals and as costs per record.
 *
 * @param client the CPU seconds of this process
 * @param nodes each node's usage, ordered by node ID
 * @param othersPercent the share of the host's CPUs that unrelated processes used, or NaN if
 *     unknown
 * @param written the bytes that all processes wrote to the host's disks
 */
public record ResourceUsageDelta(
    double client, List<Node> nodes, double othersPercent, long written) {

  public static ResourceUsageDelta between(ResourceUsage before, ResourceUsage after) {
    List<Node> differences = new ArrayList<>();
    for (int i = 0; i < after.nodes().size(); i++) {
      Node now = after.nodes().get(i);
      Node then = before.nodes().get(i);
      differences.add(new Node(now.cpu() - then.cpu(), now.counts().since(then.counts())));
    }
    double client = after.client() - before.client();
    double own = client + differences.stream().mapToDouble(Node::cpu).sum();
    double others = after.machine().othersPercentSince(before.machine(), own);
    return new ResourceUsageDelta(
        client, differences, others, after.bytesWritten() - before.bytesWritten());
  }

  /**
   * @param records acknowledged meanwhile
   */
  public void addTo(RunResults figures, long records) {
    double ofNodes = nodes.stream().mapToDouble(Node::cpu).sum();
    double ofBusiestNode = nodes.stream().mapToDouble(Node::cpu).max().orElseThrow();
    Counts counts = nodes.stream().map(Node::counts).reduce(Counts.NONE, Counts::plus);
    figures.add("clientCpuSeconds", "CPU seconds, client", client, 2);
    for (int i = 0; i < nodes.size(); i++) {
      String name = "node" + BenchCluster.IDS.get(i);
      figures.add(name + "CpuSeconds", "CPU seconds, node " + (i + 1), nodes.get(i).cpu(), 2);
    }
    figures
        .add(
            "cpuMicrosPerRecord",
            "CPU µs a record, all together",
            per((client + ofNodes) * 1e6, records),
            3)
        .add("clientMicrosPerRecord", "  of the client", per(client * 1e6, records), 3)
        .add("nodesMicrosPerRecord", "  of the nodes", per(ofNodes * 1e6, records), 3)
        .add(
            "busiestNodeMicrosPerRecord",
            "  of the busiest node",
            per(ofBusiestNode * 1e6, records),
            3)
        .add("gcMillis", "ms in collections, all nodes", counts.collectMillis(), 0)
        .add(
            "bytesPerRecord",
            "bytes a record in each node's log",
            per(counts.bytes(), records * BenchCluster.NODES),
            1)
        .add(
            "diskBytesPerRecord",
            "bytes a record written, each node",
            per(written, records * BenchCluster.NODES),
            1)
        .add("commits", "group commits, all nodes", counts.commits(), 0)
        .add("fsyncs", "  that waited for the disk (fsync)", counts.flushes(), 0)
        .add("fsyncMillis", "  ms each", per(counts.flushNanos() / 1e6, counts.flushes()), 3)
        .add("othersCpuPercent", "CPU share of other processes, %", othersPercent, 1);
  }

  private static double per(double amount, long count) {
    return count == 0 ? 0 : amount / count;
  }
}
