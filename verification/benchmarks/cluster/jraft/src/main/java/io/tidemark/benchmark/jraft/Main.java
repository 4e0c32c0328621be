package io.tidemark.benchmark.jraft;

import io.tidemark.benchmark.ContestantMain;

/**
 * The process that {@code verification/benchmarks/run cluster} launches to start and measure a
 * SOFAJRaft cluster.
 */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    JRaftNode.takeWholeRequests();
    ContestantMain.run("jraft", MachineClient::start, args);
  }
}
