package io.tidemark.internal.cli;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import akka.stream.javadsl.Sink;
import ch.qos.logback.classic.spi.ILoggingEvent;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.cli.admin.SelfHealingTest;
import io.tidemark.internal.storage.directory.DirectoryIdentity;
import io.tidemark.testkit.LocalCluster;
import io.tidemark.testkit.NumberedRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Staging begins with copies of production's directories, on the same network and store. */
@Tag("long")
@Tag("disaster-recovery")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SecondClusterTest {
  private static final String PORT = "akka.remote.artery.canonical.port";

  @TempDir private static Path dir;
  private static Map<String, String> settings;
  private static LocalCluster production;
  private static NumberedRecords records;
  private static List<ActorSystem<Void>> voters;

  /** Node 1 stays down, so that others can take its place. */
  private static Config stopped;

  @TempDir private Path own;
  private final List<ActorSystem<Void>> started = new ArrayList<>();

  @BeforeAll
  static void startProduction() throws IOException {
    settings =
        Map.of(
            "tidemark.backup.url",
            dir.resolve("store").toString(),
            "tidemark.backup.upload-interval",
            "1 s");
    production = new LocalCluster(dir.resolve("production"), settings);
    await(production.client().createTopic("orders", 1, 3, Map.of()));
    production.awaitInSync("orders");
    records = production.records("orders", 1);
    await(records.write(100));
    stopped = production.node(1).settings().config();
    production.crashAll();
    SelfHealingTest.copy(dir.resolve("production"), dir.resolve("snapshot"));
    voters = Stream.of(2, 3).map(production::start).toList();
    await(records.write(100));
  }

  @AfterEach
  void productionIsUnharmed() {
    started.forEach(ActorSystem::terminate);
    started.forEach(it -> await(it.getWhenTerminated()));
    await(records.write(10));
    records.assertAllStoredInOrder();
    voters.forEach(it -> assertFalse(it.getWhenTerminated().toCompletableFuture().isDone()));
  }

  @AfterAll
  static void stop() {
    production.close();
  }

  private String copyOf(int id) throws IOException {
    SelfHealingTest.copy(dir.resolve("snapshot/node-" + id), own.resolve("node-" + id));
    return own.resolve("node-" + id).toString();
  }

  private static int fork(String... arguments) {
    return Main.execute(
        Stream.concat(Stream.of("quorum", "fork", "--force"), Stream.of(arguments))
            .toArray(String[]::new));
  }

  /** With the other settings of production's node 1, and so with its client port. */
  private ActorSystem<Void> startAlone(String directory, int port) {
    Config config =
        ConfigFactory.parseMap(
            Map.of(
                PORT,
                port,
                "tidemark.storage.directory",
                directory,
                "tidemark.controller.voters",
                List.of("127.0.0.1:" + port)));
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "tidemark", config.withFallback(stopped));
    started.add(system);
    return system;
  }

  private static void awaitWarning(String text, Runnable cause) {
    var lines = new ch.qos.logback.core.read.ListAppender<ILoggingEvent>();
    lines.list = new CopyOnWriteArrayList<>();
    lines.start();
    var logger = (ch.qos.logback.classic.Logger) LoggerFactory.getLogger("io.tidemark");
    logger.addAppender(lines);
    try {
      cause.run();
      production.awaitAssert(
          () ->
              assertTrue(
                  lines.list.stream().anyMatch(it -> it.getFormattedMessage().contains(text)),
                  text));
    } finally {
      logger.detachAppender(lines);
    }
  }

  /** Runs last, because nodes throttle the warning about strangers that another test awaits. */
  @Test
  @Order(Order.DEFAULT + 1)
  void
      a_node_force_recovered_from_a_copied_directory_is_reported_as_a_copy_and_ignored_by_production_clients()
          throws IOException {
    String copy = copyOf(1);
    assertEquals(0, Main.execute("quorum", "recover", "--force", copy));
    ActorSystem<Void> drill = startAlone(copy, FreePorts.find(1).get(0));

    awaitWarning("runs on a copy", () -> Tidemark.get(drill).joinCluster(() -> {}));

    await(Tidemark.get(drill).whenReady());
    assertClientStays();
  }

  @Test
  void
      a_forked_node_at_a_production_voters_address_cannot_join_and_is_ignored_by_production_clients()
          throws IOException {
    String copy = copyOf(1);
    assertEquals(0, fork(copy));
    ActorSystem<Void> stranger = startAlone(copy, stopped.getInt(PORT));
    var seeds =
        new akka.cluster.typed.JoinSeedNodes(voters.stream().map(ActorSystem::address).toList());

    awaitWarning("forms no Akka cluster", () -> Cluster.get(stranger).manager().tell(seeds));
    awaitWarning(
        "ignores another node", () -> await(Tidemark.get(stranger).client().describeCluster()));

    assertEquals(MemberStatus.removed(), Cluster.get(stranger).selfMember().status());
    assertClientStays();
  }

  /** The client asks its addresses in turn, and production first. */
  private static void assertClientStays() {
    var client =
        TidemarkClient.connect(
            voters.get(0),
            Stream.of(voters.get(0).settings().config(), stopped)
                .map(it -> "127.0.0.1:" + it.getInt("tidemark.ports.client"))
                .toList());
    for (int i = 0; i < 4; i++) {
      assertNotEquals(1, await(client.describeCluster()).controllerId());
    }
  }

  @Test
  void a_forked_cluster_has_all_copied_records_and_takes_backups_under_a_new_cluster_id()
      throws IOException {
    String first = copyOf(1);
    assertEquals(0, fork(first, copyOf(2)));
    UUID cluster = DirectoryIdentity.read(Path.of(first)).clusterId().orElseThrow();
    assertEquals(0, fork("--into", cluster.toString(), copyOf(3)));

    try (LocalCluster staging = new LocalCluster(own, settings)) {
      staging.awaitInSync("orders");
      var releases =
          Stream.of(1, 2, 3)
              .map(
                  id ->
                      Services.of(Node.of(staging.node(id)))
                          .whenSideEffectsAllowed()
                          .toCompletableFuture())
              .toList();
      releases.forEach(it -> assertFalse(it.isDone(), "jobs and elections must wait"));
      await(staging.client().admin().backups().finishRestore());
      releases.forEach(it -> await(it));

      PartitionReader reader = await(staging.client().reader("orders", 0));
      assertEquals(100, await(reader.latest()));
      assertEquals(100, await(reader.source(0, 100).runWith(Sink.seq(), voters.get(0))).size());
      assertEquals(cluster, await(staging.client().admin().backups().take(it -> {})).clusterId());
      assertNotEquals(cluster, Node.of(voters.get(0)).broker().image().clusterId());
    }
  }
}
