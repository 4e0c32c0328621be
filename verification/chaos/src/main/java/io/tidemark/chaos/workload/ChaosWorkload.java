package io.tidemark.chaos.workload;

import io.tidemark.internal.cli.local.ProcessCluster;
import java.io.IOException;

/**
 * A client that exercises one Tidemark feature while the chaos test injects faults. It records the
 * responses that it receives, and finally compares them with the data in the cluster to find
 * violated guarantees, such as a lost acknowledged write.
 */
public interface ChaosWorkload {
  /**
   * Returns one lower-case word that identifies the workload in {@code --loads}, the report and the
   * chart.
   */
  String name();

  /**
   * Returns the HOCON settings that each node needs for this workload. It is called before the
   * nodes start.
   */
  default String nodeSettings() throws IOException {
    return "";
  }

  /**
   * Returns whether the workload can run on nodes without any optional module. The operations that
   * such a workload records must be writes.
   */
  default boolean needsOnlyCore() {
    return false;
  }

  /** Starts the workload in the background. It must keep retrying through all faults. */
  void start(ProcessCluster cluster, OperationTimeline timeline) throws Exception;

  /**
   * Deliberately violates the guarantees that this workload checks, to prove that {@link
   * #stopAndCheck} notices. With {@code --plant}, it is called once, while the cluster is healthy.
   */
  void plantViolations() throws Exception;

  /** Stops the workload after the last fault, and reports all violated guarantees. */
  void stopAndCheck(ViolationLog violations) throws Exception;
}
