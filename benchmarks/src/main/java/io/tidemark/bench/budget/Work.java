package io.tidemark.bench.budget;

import io.tidemark.cli.local.ProcessCluster;

/**
 * A fixed amount of work whose cost is counted. It has one request in flight at a time. Otherwise
 * the speed of the machine would decide how many operations share a message or a flush.
 */
public interface Work {
  /** Its name in {@code budget.txt}. */
  String name();

  /** Settings that each node needs, in HOCON. */
  default String nodeSettings() {
    return "";
  }

  void prepare(ProcessCluster cluster) throws Exception;

  /**
   * Does the work once, in about a second. It is called several times.
   *
   * @return the number of operations, by which the counts are divided
   */
  long run() throws Exception;
}
