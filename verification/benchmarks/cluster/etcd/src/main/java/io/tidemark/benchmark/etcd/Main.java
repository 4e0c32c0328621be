package io.tidemark.benchmark.etcd;

import io.tidemark.benchmark.ContestantMain;

/**
 * The process that {@code verification/benchmarks/run cluster} launches to start and measure an
 * etcd cluster.
 */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    ContestantMain.run("etcd", EtcdPeer::start, args);
  }
}
