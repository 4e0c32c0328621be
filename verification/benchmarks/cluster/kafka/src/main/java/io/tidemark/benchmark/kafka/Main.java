package io.tidemark.benchmark.kafka;

import io.tidemark.benchmark.ContestantMain;

/**
 * The process that {@code verification/benchmarks/run cluster} launches to start and measure a
 * Kafka cluster.
 */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    ContestantMain.run("kafka", KafkaPeer::start, args);
  }
}
