package io.tidemark.bench.chaos.workload;

import io.tidemark.internal.cli.local.ProcessCluster;
import java.io.IOException;

/**
 * A client that works during the faults, remembers what it was told, and checks that at the end.
 */
public interface ChaosWorkload {
  /** One word in lower case, for {@code --loads}, the figures and the chart. */
  String name();

  /** Settings that each node needs, in HOCON. It is called before the nodes start. */
  default String nodeSettings() throws IOException {
    return "";
  }

  /** Returns when the load runs on its own. It must retry through all faults. */
  void start(ProcessCluster cluster, OperationTimeline timeline) throws Exception;

  /**
   * Breaks the promises that this load checks, unknown to its history. {@link #stopAndCheck} must
   * then report them. It is called once, while the load runs on a healthy cluster.
   */
  void plant() throws Exception;

  /** It is called after the last fault. */
  void stopAndCheck(ViolationLog findings) throws Exception;
}
