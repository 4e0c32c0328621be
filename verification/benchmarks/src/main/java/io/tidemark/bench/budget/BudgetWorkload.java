package io.tidemark.bench.budget;

import io.tidemark.internal.cli.local.ProcessCluster;
import java.util.List;

/**
 * A fixed workload for the performance regression check {@code bench budget}, which counts the
 * messages, flushes and allocations per operation and compares them with limits.
 *
 * <p>A workload usually has one request in flight at a time. Otherwise the host's speed would
 * determine how many operations share a message or a flush, and the counts would not be
 * reproducible.
 */
public interface BudgetWorkload {
  /** Its name in {@code budget.txt}. */
  String name();

  /** Settings that each node needs, in HOCON. */
  default String nodeSettings() {
    return "";
  }

  default List<CostMetric> counts() {
    return CostMetric.USUAL;
  }

  /** The median of this many runs counts, so that a rare event such as a snapshot does not. */
  default int rounds() {
    return 3;
  }

  /**
   * Returns whether the activity of the cluster just after this workload is subtracted from its
   * counts as background, such as heartbeats. That is correct only if the workload leaves no work
   * behind.
   */
  default boolean subtractsBackground() {
    return true;
  }

  default void warmUp() throws Exception {
    run();
  }

  void prepare(ProcessCluster cluster) throws Exception;

  /**
   * Does the work once, usually in about a second.
   *
   * @return the number of operations, by which the counts are divided
   */
  long run() throws Exception;
}
