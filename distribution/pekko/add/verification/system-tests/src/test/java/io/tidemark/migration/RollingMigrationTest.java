package io.tidemark.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.tidemark.bench.accounts.AccountLoad;
import io.tidemark.internal.cli.Main;
import io.tidemark.internal.cli.console.ProgressBar;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.jvm.JavaCommand;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that a cluster of three node processes can move from Akka to Pekko and back by rolling
 * restarts, as docs/scala-and-pekko.md describes, without losing or duplicating writes. The clients
 * run on Pekko throughout. The nodes' logs are kept in {@code target/migration*}.
 */
@Tag("long")
class RollingMigrationTest {
  private static final String AKKA_PATH = "tidemark.akka.class-path";
  private static final String FROM_AKKA = "tidemark-from-akka.conf";
  private static final List<Integer> NODES = List.of(1, 2, 3);

  /** The JVM options of each node's next start. */
  private final Map<Integer, List<String>> nextOptions = new HashMap<>();

  private ProcessCluster cluster;
  private NumberStream numbers;
  private AccountLoad accounts;

  @Test
  void rolling_restarts_from_akka_to_pekko_and_back_lose_and_duplicate_no_write() throws Exception {
    Path dir = Files.createTempDirectory(Path.of("target"), "migration").toAbsolutePath();
    var launch = new NodeProcesses.Launch(List.of(JavaCommand.JAVA), Main.class, nextOptions::get);
    NodeProcesses nodes = new NodeProcesses(dir, NODES.size(), launch);
    try {
      List<String> akka = onAkka();
      List<String> pekko = onPekko(dir);
      NODES.forEach(id -> nextOptions.put(id, akka));
      start(nodes);

      restartAll(pekko);
      restartAll(akka);

      numbers.stopWriting();
      await("the last records", numbers::isAllRead);
      numbers.assertEachReadOnceAndInOrder();
      assertEquals(new AccountLoad.Audit(0, 0), accounts.stop(), "deposits lost or doubled");
      assertEquals(0, accounts.concurrentAnswers(), "responses of replaced entities");
      System.out.printf(
          "%s records in each partition, %s deposits%n", numbers.progress(), accounts.deposits());
    } finally {
      nodes.killAllAndClose();
      if (cluster != null) {
        cluster.system().terminate();
      }
    }
  }

  private List<String> onAkka() {
    String path = System.getProperty(AKKA_PATH);
    assertTrue(path != null, AKKA_PATH + " is not set. Run: distribution/pekko/check migration");
    List<String> options = List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", path);
    return withAccounts(options, "akka", "-Dconfig.resource=accounts.conf");
  }

  private List<String> onPekko(Path dir) throws Exception {
    String settings = "include classpath(\"accounts.conf\")\ninclude classpath(\"%s\")\n";
    Path file = Files.writeString(dir.resolve("application.conf"), settings.formatted(FROM_AKKA));
    List<String> java = ForkedJava.production();
    return withAccounts(java.subList(1, java.size()), "pekko", "-Dconfig.file=" + file);
  }

  private List<String> withAccounts(List<String> jvm, String prefix, String settings) {
    List<String> all = new ArrayList<>(jvm);
    all.addAll(List.of("-Xmx256m", settings));
    all.add("-D" + prefix + ".cluster.sharding.rebalance-interval=1s");
    // A busy machine must not look like a fault.
    all.add("-Dtidemark.controller.session-timeout=10s");
    return all;
  }

  private void start(NodeProcesses nodes) throws Exception {
    cluster = withClientFromAkka(nodes);
    cluster.awaitNodes();
    cluster
        .client()
        .createTopic(NumberStream.TOPIC, NumberStream.PARTITIONS, NODES.size(), Map.of())
        .toCompletableFuture()
        .join();
    numbers = new NumberStream(cluster.system(), cluster.client());
    accounts = new AccountLoad(cluster.system().classicSystem(), nodes.remotingAddresses(), 12, 24);
    awaitAllWorking();
  }

  private static ProcessCluster withClientFromAkka(NodeProcesses nodes) throws IOException {
    System.setProperty("config.resource", FROM_AKKA);
    ConfigFactory.invalidateCaches();
    try {
      return new ProcessCluster(nodes, ProgressBar.onStandardError());
    } finally {
      System.clearProperty("config.resource");
      ConfigFactory.invalidateCaches();
    }
  }

  private void restartAll(List<String> options) throws Exception {
    for (int id : NODES) {
      accounts.mark(cluster.nodes().remotingAddresses().get(id - 1));
      cluster.nodes().stop(id);
      await(
          "the entities of node " + id,
          () -> Arrays.stream(accounts.backAt()).allMatch(at -> at != 0));
      nextOptions.put(id, options);
      cluster.nodes().start(id);
      awaitAllWorking();
    }
  }

  private void awaitAllWorking() throws Exception {
    await("entities on all nodes", () -> accounts.owners().size() == NODES.size());
    cluster.awaitInSync("replicas in sync", NumberStream.TOPIC);
    int before = numbers.progress();
    await("new records", () -> numbers.progress() > before);
  }

  private void await(String what, BooleanSupplier condition) {
    Polling.await(what, Duration.ofMinutes(2))
        .until(
            () -> {
              cluster.checkNodes();
              return condition.getAsBoolean();
            });
  }
}
