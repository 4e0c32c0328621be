package io.tidemark.chaos.fault;

import io.tidemark.testkit.internal.faults.NodeFaults;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Drops the packets between the chaos test's clients and all nodes, while the nodes still reach
 * each other. The clients run in the test's own JVM, so this class loads the nodes' fault injection
 * agent into that JVM, where the agent routes each new connection through a relay.
 */
final class ClientNetwork {
  private final NodeFaults faults;
  private final Path directory;

  /** The number of outages in progress, because the two faults of an episode can overlap. */
  private int outages;

  /**
   * Prepares the agent's files, without loading the agent.
   *
   * @param directory must outlast this JVM, because the agent keeps reading from it
   */
  ClientNetwork(Path directory) {
    this.directory = directory;
    this.faults = new NodeFaults(directory).withNetworkFaults();
  }

  NodeFaults faults() {
    return faults;
  }

  /** Loads the agent with {@code jcmd}, because a JVM may not attach to itself. */
  void loadAgent() throws IOException {
    // An earlier run with the same output directory may have left another build's agent.
    Files.deleteIfExists(directory.resolve("agent.jar"));
    Process jcmd =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                "-J-XX:TieredStopAtLevel=1",
                Long.toString(ProcessHandle.current().pid()),
                faults.jcmdCommand())
            .redirectErrorStream(true)
            .start();
    String output = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (!output.contains("return code: 0")) {
      throw new IOException(
          "The fault %s needs an agent in this JVM, but jcmd could not load it. Choose other faults with --faults. jcmd said: %s"
              .formatted(FaultKind.CLIENT_PACKET_LOSS, output));
    }
  }

  /** Begins an outage, and returns the action that ends it. */
  Nemesis.ActiveFault dropPackets() {
    Runnable stopDropping = faults.dropPackets();
    outages++;
    return () -> {
      if (--outages == 0) {
        stopDropping.run();
      }
    };
  }
}
