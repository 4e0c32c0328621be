package io.tidemark.internal.cli;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.text.EscapingPrinter;
import io.tidemark.serialization.Serializer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * A short workload from which {@code bin/tidemark} builds an ahead-of-time (AOT) cache, which makes
 * nodes start faster. It runs two nodes in this JVM and replicates one record, so that the JVM
 * loads the classes that a real node needs.
 */
public final class ClassArchiveTrainingRun {
  private static final Pattern SETTING_PREFIX = Pattern.compile("(tidemark|akka|config)\\.");
  private static final int NODES = 2;
  private static final String TOPIC = "training";
  private static final String HOST = "127.0.0.1:";
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long POLL_MILLIS = 50;

  private ClassArchiveTrainingRun() {}

  /**
   * Runs the workload in the empty directory that the first argument names. The JVM exits with code
   * 0 if the record was replicated.
   */
  public static void main(String[] args) {
    // Drop settings meant for the real node, as from JDK_JAVA_OPTIONS, so that the training nodes
    // cannot use its storage directory or join its cluster.
    System.getProperties()
        .keySet()
        .removeIf(name -> SETTING_PREFIX.matcher(name.toString()).lookingAt());
    Main.configureLogging();
    int exitCode = 1;
    try {
      replicateRecord(startNodes(Path.of(args[0])));
      exitCode = 0;
    } catch (Exception e) {
      EscapingPrinter.err().println("The training run failed: " + e);
    } finally {
      // Skip the graceful shutdown, because the data is not kept.
      Runtime.getRuntime().halt(exitCode);
    }
  }

  /**
   * Starts the nodes in the background, and returns the address of the first node's client port.
   */
  private static String startNodes(Path dir) {
    List<Integer> ports = FreePorts.find(4 * NODES);
    for (int id = 0; id < NODES; id++) {
      List<String> command = new ArrayList<>(List.of("node", "--id=" + id));
      command.add("--dir=" + dir.resolve("node-" + id));
      command.add("--port=" + ports.get(id));
      command.add("--client-port=" + ports.get(NODES + id));
      command.add("--kafka=" + ports.get(2 * NODES + id));
      command.add("--http=" + ports.get(3 * NODES + id));
      ports.subList(0, NODES).forEach(port -> command.add("--seed=" + HOST + port));
      new Thread(() -> runNode(command), "node-" + id).start();
    }
    return HOST + ports.get(NODES);
  }

  /** Runs a {@code tidemark node} command on this thread, and halts the JVM if the node fails. */
  private static void runNode(List<String> arguments) {
    Main.execute(arguments.toArray(String[]::new));
    // The command returns only if the node has failed.
    Runtime.getRuntime().halt(1);
  }

  private static void replicateRecord(String address) throws Exception {
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "training", ConfigFactory.load("tidemark-client"));
    TidemarkClient client = TidemarkClient.connect(system, List.of(address));
    awaitNodes(client);
    await(client.createTopic(TOPIC, NODES, NODES, Map.of()));
    await(
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()))
            .send(new ProducerRecord<>(TOPIC, "key", "value")));
  }

  private static void awaitNodes(TidemarkClient client) throws Exception {
    long deadlineNanos = System.nanoTime() + TIMEOUT_NANOS;
    while (await(client.describeCluster()).unfenced().size() < NODES) {
      if (System.nanoTime() - deadlineNanos > 0) {
        throw new IllegalStateException("its nodes did not start within a minute");
      }
      Thread.sleep(POLL_MILLIS);
    }
  }
}
