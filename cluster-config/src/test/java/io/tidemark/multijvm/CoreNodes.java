package io.tidemark.multijvm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.jvm.JavaCommand;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster of {@link CoreNode} processes with one topic. Unlike a {@link ConductedCluster}, it can
 * have any number of nodes, and can start them again.
 */
final class CoreNodes implements AutoCloseable {
  /**
   * With its default settings, Akka's split brain resolver would have stopped members this long
   * after a fault: 5 s until the failure detector notices it, 20 s until the resolver decides, and
   * a margin for gossip.
   */
  static final Duration RESOLVER_TIME = Duration.ofSeconds(35);

  private static final Duration TIMEOUT = Duration.ofSeconds(120);

  private final Path directory =
      Files.createTempDirectory(Files.createDirectories(Path.of("target/multi-jvm")), "CoreNodes");
  private final Map<Integer, Process> running = new TreeMap<>();
  private final List<Integer> ports;
  private final int voterCount;
  private final String settings;

  /** Starts the voters, and creates a topic with a replica on each of them. */
  CoreNodes(int voterCount, String settings) throws IOException {
    this.voterCount = voterCount;
    this.settings = settings;
    this.ports = FreePorts.find(voterCount + 1);
    try {
      formCluster();
    } catch (IOException | RuntimeException | AssertionError failure) {
      // The test gets no object to close, and the processes would take CPU time from later tests.
      close();
      throw failure;
    }
  }

  private void formCluster() throws IOException {
    for (int id = 1; id <= voterCount; id++) {
      start(id);
    }
    for (int id = 1; id <= voterCount; id++) {
      awaitResponse(id, "readiness", "ready");
      awaitResponse(id, "members", String.valueOf(voterCount));
    }
    assertThat(send(1, "create " + voterCount)).isEqualTo("created");
    assertAllWrite();
  }

  String address(int id) {
    return "127.0.0.1:" + ports.get(id - 1);
  }

  /** Starts a voter again, or the one additional node. */
  void start(int id) throws IOException {
    String nodeSettings =
        """
        akka.remote.artery.canonical { hostname = "127.0.0.1", port = %s }
        # The class path of the tests has an older release of Akka's multi-node test kit.
        akka.fail-mixed-versions = off
        tidemark.broker.id = %s
        tidemark.ports { client = 0, data = 0 }
        tidemark.storage.directory = "%s"
        tidemark.controller.voters = [%s]
        """
            .formatted(
                ports.get(id - 1),
                id,
                directory.resolve("data-" + id).toString().replace('\\', '/'),
                IntStream.rangeClosed(1, voterCount)
                    .mapToObj(voter -> '"' + address(voter) + '"')
                    .collect(Collectors.joining(", ")));
    running.put(
        id,
        JavaCommand.of(CoreNode.class, nodeSettings + settings)
            .redirectErrorStream(false)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile(id).toFile()))
            .start());
  }

  void kill(int id) {
    running.remove(id).destroyForcibly().onExit().join();
  }

  /** Stops a node with SIGTERM, and returns everything that it has logged. */
  String stop(int id) throws IOException {
    Process process = running.remove(id);
    // Process.destroy would also close the standard input, at which the node exits at once.
    process.toHandle().destroy();
    ConductedCluster.await(process.onExit());
    return Files.readString(logFile(id));
  }

  private Path logFile(int id) {
    return directory.resolve("node-" + id + ".log");
  }

  String send(int id, String command) throws IOException {
    Process process = running.get(id);
    assertThat(process.isAlive()).as("whether node %s runs; see %s", id, logFile(id)).isTrue();
    process.outputWriter(StandardCharsets.UTF_8).append(command).append('\n').flush();
    return process
        .errorReader(StandardCharsets.UTF_8)
        .lines()
        .filter(line -> line.startsWith(CoreNode.RESPONSE_PREFIX))
        .map(line -> line.substring(CoreNode.RESPONSE_PREFIX.length()))
        .findFirst()
        .orElse("node %s has exited; see %s".formatted(id, logFile(id)));
  }

  void awaitResponse(int id, String command, String expected) {
    await().atMost(TIMEOUT).pollInSameThread().until(() -> send(id, command), expected::equals);
  }

  /** Checks that each node that should be running can write to all partitions. */
  void assertAllWrite() throws IOException {
    for (int id : running.keySet()) {
      assertThat(send(id, "write")).as("the write of node %s", id).isEqualTo("written");
    }
  }

  /** Writes for this long, in which no node may exit and no write may fail. */
  void keepWriting(Duration duration) {
    await()
        .during(duration)
        .atMost(duration.plus(TIMEOUT))
        .pollInterval(Duration.ofSeconds(1))
        .pollInSameThread()
        .until(
            () -> {
              assertAllWrite();
              return true;
            });
  }

  @Override
  public void close() {
    List.copyOf(running.keySet()).forEach(this::kill);
  }
}
