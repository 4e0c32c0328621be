package io.tidemark.interop;

import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.Brokers;
import java.util.stream.Collectors;

/**
 * Runs a command in the project's top folder while three brokers of Apache Kafka run. The tests'
 * fixture {@code ThreeBrokers} finds their ports in the environment, and then starts no nodes.
 */
final class Reference {
  private Reference() {}

  public static void main(String[] command) throws Exception {
    int status;
    try (Brokers kafka = new KafkaBrokers(Program.SMALL)) {
      ProcessBuilder tests =
          new ProcessBuilder(command).directory(ProjectTree.ROOT.toFile()).inheritIO();
      tests
          .environment()
          .put(
              "TIDEMARK_REFERENCE_PORTS",
              Brokers.IDS.stream().map(id -> "" + kafka.port(id)).collect(Collectors.joining(",")));
      status = tests.start().waitFor();
    }
    System.exit(status);
  }
}
