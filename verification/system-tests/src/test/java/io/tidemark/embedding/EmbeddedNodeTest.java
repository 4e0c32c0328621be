package io.tidemark.embedding;

import static io.tidemark.embedding.HostApplication.config;
import static io.tidemark.embedding.HostApplication.member;
import static io.tidemark.embedding.HostApplication.node;
import static io.tidemark.embedding.HostApplication.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import akka.Done;
import akka.actor.AbstractActor;
import akka.actor.ActorRef;
import akka.actor.CoordinatedShutdown;
import akka.actor.ExtendedActorSystem;
import akka.actor.Props;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.MemberStatus;
import akka.cluster.ddata.DurableStore;
import akka.cluster.sharding.typed.ClusterShardingSettings;
import akka.cluster.sharding.typed.ShardingEnvelope;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.pattern.Patterns;
import akka.persistence.AbstractPersistentActor;
import akka.persistence.SaveSnapshotSuccess;
import akka.persistence.SnapshotOffer;
import akka.testkit.TestKit;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.typesafe.config.Config;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.serialization.Serializer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** How a node starts and stops in an application that has only added the includes. */
@Tag("long")
class EmbeddedNodeTest {
  private static final String NO_SEEDS = "akka.cluster.seed-nodes = []\n";

  @TempDir private Path directory;
  private final List<ActorSystem<Void>> systems = new ArrayList<>();

  private static final class Diary extends AbstractPersistentActor {
    @Override
    public String persistenceId() {
      return "Diary|anna";
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(String.class, entry -> persist(entry, stored -> sender().tell(stored, self())))
          .build();
    }
  }

  /** Chooses the replicated journal itself, and replies with the snapshot that it has recovered. */
  private static final class Album extends AbstractPersistentActor {
    private Object recovered = "nothing";
    private ActorRef caller;

    @Override
    public String persistenceId() {
      return "album";
    }

    @Override
    public String journalPluginId() {
      return "tidemark.entities.journal";
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().match(SnapshotOffer.class, it -> recovered = it.snapshot()).build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(
              String.class,
              picture -> {
                caller = sender();
                persist(picture, this::saveSnapshot);
              })
          .match(SaveSnapshotSuccess.class, saved -> caller.tell(recovered, self()))
          .matchAny(failure -> caller.tell(failure, self()))
          .build();
    }
  }

  /** Takes the place of Distributed Data's store on disk, and notes the keys that reach it. */
  public static final class RecordingStore extends AbstractActor {
    static final List<String> KEYS = new CopyOnWriteArrayList<>();

    public RecordingStore(Config ignored) {}

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .matchEquals(
              DurableStore.LoadAll$.MODULE$,
              load -> sender().tell(DurableStore.LoadAllCompleted$.MODULE$, self()))
          .match(
              DurableStore.Store.class,
              store -> {
                KEYS.add(store.key());
                if (store.reply().isDefined()) {
                  store.reply().get().replyTo().tell(store.reply().get().successMsg(), self());
                }
              })
          .build();
    }
  }

  private static final class ClassicSpec extends TestKit {
    ClassicSpec(Config config) {
      super(akka.actor.ActorSystem.create("shop", config));
    }
  }

  private ActorSystem<Void> start(String settings) {
    ActorSystem<Void> system = HostApplication.start(settings);
    systems.add(system);
    return system;
  }

  private String singleNode() {
    return node(0, List.of(0), directory) + NO_SEEDS;
  }

  private static void assertPersists(ActorSystem<?> system) {
    assertThat(askNew(system, Props.create(Diary.class, Diary::new), "entry")).isEqualTo("entry");
  }

  private static Object askNew(ActorSystem<?> system, Props props, String message) {
    var actor = ((ExtendedActorSystem) system.classicSystem()).systemActorOf(props, message);
    return result(Patterns.ask(actor, message, Duration.ofSeconds(90)));
  }

  @AfterEach
  void stopTogether() {
    systems.forEach(ActorSystem::terminate);
    systems.forEach(it -> result(it.getWhenTerminated()));
  }

  @Test
  void a_node_on_port_0_starts_with_its_actor_system_and_is_ready_only_after_joining_the_cluster() {
    ActorSystem<Void> system = start(singleNode());
    assertThat(directory).isNotEmptyDirectory();

    Tidemark node = Tidemark.get(system);
    result(node.client().createTopic("orders", 1, 1, Map.of()));
    assertThat(node.isReady()).isFalse();

    Cluster.get(system).join(system.address());
    result(node.whenReady());
    assertPersists(system);
  }

  @Test
  void
      startup_fails_and_suggests_the_missing_setting_if_the_application_overrides_the_cluster_roles() {
    String settings = singleNode() + "akka.cluster.roles = [backend]\n";
    String line = "akka.cluster.roles += tidemark";

    assertThatThrownBy(() -> start(settings)).hasMessageEndingWith(line);
    Tidemark.checkSettings(config(settings + line));
  }

  @Test
  void remember_entities_uses_the_durable_store_for_an_entity_type_with_the_tidemark_role() {
    String store = "akka.cluster.sharding.distributed-data.durable.store-actor-class = \"%s\"";
    ActorSystem<Void> system =
        start(singleNode() + store.formatted(RecordingStore.class.getName()));
    Cluster.get(system).join(system.address());
    result(Tidemark.get(system).whenReady());
    CompletableFuture<Done> started = new CompletableFuture<>();
    var seats =
        Entity.of(
            EntityTypeKey.create(String.class, "seat"),
            context -> {
              started.complete(Done.getInstance());
              return Behaviors.<String>ignore();
            });
    var settings = ClusterShardingSettings.create(system).withRememberEntities(true);

    ClusterSharding.get(system)
        .init(seats.withSettings(settings).withRole("tidemark"))
        .tell(new ShardingEnvelope<>("a", "reserve"));

    result(started);
    assertThat(RecordingStore.KEYS).anyMatch(key -> key.startsWith("shard-seat-"));
  }

  @Test
  void a_subclass_of_the_classic_test_kit_starts_no_node() {
    systems.add(Adapter.toTyped(new ClassicSpec(config(singleNode())).system()));

    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "akka.persistence.journal.plugin = akka.persistence.journal.inmem",
        "akka.actor.serialize-messages = on"
      })
  void an_entity_recovers_its_snapshot_even_with_an_in_memory_default_journal_or_serialize_messages(
      String own) {
    ActorSystem<Void> system = start(singleNode() + own);
    Cluster.get(system).join(system.address());
    assertPersists(system);
    Props album = Props.create(Album.class, Album::new);

    assertThat(askNew(system, album, "first")).isEqualTo("nothing");
    assertThat(askNew(system, album, "second")).isEqualTo("first");
  }

  @Test
  void
      an_actor_system_that_skipped_auto_start_as_a_presumed_unit_test_warns_when_it_joins_a_cluster() {
    var log = new ListAppender<ILoggingEvent>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark.cluster.NodeAutoStart");
    logger.addAppender(log);
    String own =
        """
        akka.persistence.journal.plugin = akka.persistence.journal.inmem
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        """;
    try {
      List<Integer> ports = FreePorts.find(2);
      start(node(0, ports, directory) + own);
      start(node(1, ports, directory) + own);

      await()
          .atMost(Duration.ofSeconds(90))
          .until(() -> log.list.toString().contains("Set tidemark.auto-start = on"));
    } finally {
      logger.detachAppender(log);
    }
  }

  @Test
  void an_actor_test_kit_starts_no_node() {
    ActorTestKit.create(config(singleNode())).shutdownTestKit();

    assertThat(directory).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"akka.persistence.journal.inmem", "akka.persistence.testkit.journal"})
  void a_unit_test_that_replaces_only_the_journal_persists_without_a_node(String journal) {
    String standIn = "akka.persistence.testkit.journal = ${akka.persistence.journal.inmem}\n";

    assertPersists(start(singleNode() + standIn + "akka.persistence.journal.plugin = " + journal));

    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void an_entity_can_persist_when_the_oldest_cluster_member_does_not_run_tidemark() {
    List<Integer> ports = FreePorts.find(2);
    int older = ports.get(0);
    String own =
        """
        akka.cluster.downing-provider-class = "akka.cluster.sbr.SplitBrainResolverProvider"
        akka.cluster.sharding { role = backend, coordinator-singleton-role-override = off }
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        """;
    start(member(older, older) + own);

    var system = start(node(0, ports.subList(1, 2), directory) + member(ports.get(1), older) + own);

    assertPersists(system);
  }

  @Test
  void a_record_of_a_million_bytes_is_accepted() {
    ActorSystem<Void> system = start(singleNode());
    Cluster.get(system).join(system.address());
    TidemarkClient client = Tidemark.get(system).client();
    result(client.createTopic("orders", 1, 1, Map.of()));
    Producer<String, String> producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));

    var record = new ProducerRecord<>("orders", "key", "x".repeat(1_000_000));

    assertThat(result(producer.send(record)).offset()).isZero();
  }

  /** Until the crashed member is removed, no other member starts the shard coordinator. */
  @Test
  void a_node_becomes_ready_after_a_crash_of_the_member_that_should_coordinate_its_replicas() {
    // The resolver keeps the half with the lowest address.
    List<Integer> ports = FreePorts.find(2).stream().sorted().toList();
    String own =
        """
        akka.cluster.split-brain-resolver { stable-after = 1 s, down-all-when-unstable = off }
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        """;
    String settings = node(0, ports.subList(0, 1), directory) + own;
    int older = ports.get(1);
    String oldestWithTheReplicasRole =
        """
        akka.cluster.roles = []
        akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
        """;
    var crashing = start(member(older, older) + own + oldestWithTheReplicasRole);
    ActorSystem<Void> system = start(settings + member(ports.get(0), older));
    await()
        .atMost(Duration.ofSeconds(90))
        .until(() -> Cluster.get(system).selfMember().status().equals(MemberStatus.up()));

    crashing.terminate();

    result(Tidemark.get(system).whenReady());
  }

  /** The coordinator keeps the crashed node's shard region for as long as that node is a member. */
  @Test
  void coordinated_shutdown_stops_the_replicas_without_waiting_for_a_crashed_node() {
    List<Integer> ports = FreePorts.find(3);
    String patient =
        """
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.coordinated-shutdown.phases.cluster-sharding-shutdown-region.timeout = 1 h
        akka.cluster.split-brain-resolver.stable-after = 1 h
        """;
    for (int index = 0; index < ports.size(); index++) {
      start(node(index, ports, directory) + patient);
    }
    systems.forEach(it -> result(Tidemark.get(it).whenReady()));
    assertPersists(systems.get(1));
    result(Tidemark.get(systems.get(2)).stop());

    var shutdown = CoordinatedShutdown.get(systems.get(1));
    var replicasStopped = new CompletableFuture<Done>();
    shutdown.addTask(
        CoordinatedShutdown.PhaseClusterLeave(),
        "report",
        () -> {
          replicasStopped.complete(Done.getInstance());
          return replicasStopped;
        });
    shutdown.runAll(CoordinatedShutdown.jvmExitReason());

    result(replicasStopped);
  }

  /** A stop that waits for the shard coordinator's successor ends with a warning, too. */
  @ParameterizedTest
  @CsvSource({"1, false", "3, false", "1, true", "3, true"})
  void a_healthy_start_and_stop_log_no_warning(int nodes, boolean fastFailover) {
    String include = fastFailover ? "include \"tidemark-failover.conf\"\n" : "";
    // Other tests share the CPUs. A warning about a follower that they slow down would be correct.
    String busyHost = "tidemark.replication.slow-follower-time-max = 60 s\n";
    var log = new ListAppender<ILoggingEvent>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    Logger ofActorSystem = (Logger) LoggerFactory.getLogger("akka");
    Level usual = ofActorSystem.getLevel();
    ofActorSystem.setLevel(Level.WARN);
    root.addAppender(log);
    long stopBeganAt;
    try {
      List<Integer> ports = FreePorts.find(nodes);
      for (int index = 0; index < nodes; index++) {
        start(node(index, ports, directory) + include + busyHost);
      }
      assertPersists(systems.get(0));
      systems.forEach(it -> result(Tidemark.get(it).whenReady()));
      stopBeganAt = System.currentTimeMillis();
      stopTogether();
    } finally {
      root.detachAppender(log);
      ofActorSystem.setLevel(usual);
    }

    assertThat(log.list)
        .filteredOn(it -> it.getLevel().isGreaterOrEqual(Level.WARN))
        .filteredOn(it -> nodes == 1 || it.getTimeStamp() < stopBeganAt || !isAboutPeers(it))
        // On a busy host, Akka correctly warns that its own heartbeats are late.
        .filteredOn(it -> !it.getLoggerName().matches(".*(FailureDetector|ClusterHeartbeat)"))
        .map(ILoggingEvent::getFormattedMessage)
        // The multi-node test kit on this module's class path has an older version.
        .filteredOn(it -> !it.contains("multi-node-testkit"))
        // Every Akka cluster logs this for a peer that has not started yet, or has just stopped.
        .filteredOn(it -> !it.matches("\\[outbound connection to .*StreamTcpException.*"))
        // On a busy host, a voter can run for more than 5 s before or after the other voters.
        .filteredOn(it -> !it.matches(".*no controller for \\d+ s: .* did not answer: .*"))
        .isEmpty();
  }

  /**
   * When all members stop at once, Akka's remoting, singletons and sharding may warn about
   * whichever peer has exited first. This excludes Tidemark's own warnings, and those about a
   * shutdown phase that has timed out.
   */
  private static boolean isAboutPeers(ILoggingEvent event) {
    String logger = event.getLoggerName();
    return !logger.startsWith("io.tidemark.")
        && (logger.contains(".remote.") || logger.contains(".cluster."));
  }
}
