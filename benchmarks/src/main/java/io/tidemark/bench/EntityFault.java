package io.tidemark.bench;

import io.tidemark.bench.accounts.AccountLoad;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** How a node with entities fails, and comes back. */
enum EntityFault {
  /** The process is killed. */
  KILL {
    @Override
    void injectFault(BenchCluster bench, AccountLoad load, int node) throws InterruptedException {
      bench.nodes().kill(node);
    }

    @Override
    void end(BenchCluster bench, AccountLoad load, int node) throws IOException {
      bench.nodes().start(node);
    }
  },

  /** The node stops in order, as in a rolling restart. */
  STOP {
    @Override
    void injectFault(BenchCluster bench, AccountLoad load, int node) throws InterruptedException {
      bench.nodes().stop(node);
    }

    @Override
    void end(BenchCluster bench, AccountLoad load, int node) throws Exception {
      KILL.end(bench, load, node);
    }
  },

  /** The node and the others cannot reach each other; this process and the store reach all. */
  CUT {
    @Override
    void injectFault(BenchCluster bench, AccountLoad load, int node) {
      network(bench, load, node, true);
    }

    @Override
    void end(BenchCluster bench, AccountLoad load, int node) {
      network(bench, load, node, false);
    }
  },

  /** The process is stopped for 10 s, and continues. */
  SUSPEND {
    private static final long NANOS = 10_000_000_000L;

    @Override
    void injectFault(BenchCluster bench, AccountLoad load, int node) throws Exception {
      signal(bench, node, "STOP");
      struckAt = System.nanoTime();
    }

    @Override
    void end(BenchCluster bench, AccountLoad load, int node) throws Exception {
      bench.pauseUntil(struckAt + NANOS);
      signal(bench, node, "CONT");
    }
  };

  /** One node fails at a time. */
  long struckAt;

  abstract void injectFault(BenchCluster bench, AccountLoad load, int node) throws Exception;

  /** The node can come back. */
  abstract void end(BenchCluster bench, AccountLoad load, int node) throws Exception;

  private static void network(BenchCluster bench, AccountLoad load, int node, boolean cut) {
    List<String> others = new ArrayList<>(bench.nodes().addresses());
    String address = others.remove(node - 1);
    load.network(address, cut, others);
    others.forEach(other -> load.network(other, cut, List.of(address)));
  }

  private static void signal(BenchCluster bench, int node, String signal) throws Exception {
    String process = String.valueOf(bench.nodes().process(node).pid());
    Process kill = new ProcessBuilder("kill", "-" + signal, process).start();
    if (!kill.waitFor(10, TimeUnit.SECONDS) || kill.exitValue() != 0) {
      throw new IllegalStateException("cannot send SIG%s to node %d".formatted(signal, node));
    }
  }
}
