package io.tidemark.benchmark.kafka;

import io.tidemark.benchmark.Nodes;
import java.io.PrintStream;
import kafka.Kafka;
import kafka.tools.StorageTool;

/**
 * The main class of one of the three Kafka servers with which Tidemark is compared. It formats the
 * storage directory, and then runs a combined KRaft broker and controller.
 */
public final class KafkaNode {
  private KafkaNode() {}

  /** The arguments are the path of {@code server.properties} and the cluster ID. */
  public static void main(String[] args) {
    Nodes.endWithParent();
    int failed =
        StorageTool.execute(
            new String[] {"format", "--cluster-id", args[1], "--config", args[0]},
            new PrintStream(System.out, true));
    if (failed != 0) {
      System.exit(failed);
    }
    Kafka.main(new String[] {args[0]});
  }
}
