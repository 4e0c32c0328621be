package io.tidemark.bench.recovery;

import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.testkit.internal.faults.NodeFaults;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The ways in which the entity failover benchmark, {@code bench entities}, makes a node fail. Each
 * constant can inject its fault and remove it again.
 */
enum EntityNodeFault {
  /** The process is killed. */
  KILL {
    @Override
    void injectFault(BenchCluster bench, Map<Integer, NodeFaults> faults, int node)
        throws InterruptedException {
      bench.nodes().kill(node);
    }

    @Override
    void end(BenchCluster bench, Map<Integer, NodeFaults> faults, int node) throws IOException {
      bench.nodes().start(node);
    }
  },

  /** The node shuts down gracefully, as in a rolling restart. */
  STOP {
    @Override
    void injectFault(BenchCluster bench, Map<Integer, NodeFaults> faults, int node)
        throws InterruptedException {
      bench.nodes().stop(node);
    }

    @Override
    void end(BenchCluster bench, Map<Integer, NodeFaults> faults, int node) throws Exception {
      KILL.end(bench, faults, node);
    }
  },

  /** A network partition isolates the node from the other nodes, but not from the client. */
  CUT {
    @Override
    void injectFault(BenchCluster bench, Map<Integer, NodeFaults> faults, int node) {
      List<Integer> ports = bench.nodes().portsOf(node);
      faults.forEach(
          (id, other) -> {
            if (id != node) {
              faults.get(node).blockTrafficTo(ports, other, bench.nodes().portsOf(id));
              other.blockTrafficTo(bench.nodes().portsOf(id), faults.get(node), ports);
            }
          });
    }

    @Override
    void end(BenchCluster bench, Map<Integer, NodeFaults> faults, int node) {
      faults.values().forEach(NodeFaults::heal);
    }
  },

  /** The process is stopped for 10 s, and continues. */
  SUSPEND {
    private static final long NANOS = 10_000_000_000L;

    @Override
    void injectFault(BenchCluster bench, Map<Integer, NodeFaults> faults, int node)
        throws Exception {
      bench.nodes().pause(node);
      struckAt = System.nanoTime();
    }

    @Override
    void end(BenchCluster bench, Map<Integer, NodeFaults> faults, int node) throws Exception {
      bench.pauseUntil(struckAt + NANOS);
      bench.nodes().resume(node);
    }
  };

  /** When the node was suspended. One field is enough, because only one node fails at a time. */
  long struckAt;

  abstract void injectFault(BenchCluster bench, Map<Integer, NodeFaults> faults, int node)
      throws Exception;

  /** Removes the fault, so that the node can rejoin the cluster. */
  abstract void end(BenchCluster bench, Map<Integer, NodeFaults> faults, int node) throws Exception;
}
