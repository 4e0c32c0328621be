package io.tidemark.entities;

import static io.tidemark.entities.Counters.SETTINGS;
import static io.tidemark.entities.Counters.askAll;
import static io.tidemark.entities.Counters.await;
import static io.tidemark.entities.Counters.failoversOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.cluster.Cluster;
import io.tidemark.failover.internal.EntityLeaseGate;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Akka runs the application's serializers inside the streams between the nodes. */
@Tag("long")
class SlowSerializerTest {
  private static final Semaphore SERIALIZERS = new Semaphore(0);
  private static final int LINKS = 6;
  private static final AtomicInteger DESERIALIZED = new AtomicInteger();

  /** Keeps each link busy for at least 3 s, which is longer than a session. */
  private static final int COSTLY_MESSAGES_PER_LINK = 150;

  private static final String PATIENT =
      "tidemark.controller { session-timeout = 5 s, fetch-timeout = 2 s }\n";

  private static final Duration LONGER_THAN_A_SESSION = Duration.ofSeconds(6);

  private record SlowToWrite() implements Serializable {
    private Object writeReplace() {
      SERIALIZERS.acquireUninterruptibly();
      return this;
    }
  }

  private record SlowToRead() implements Serializable {
    private Object readResolve() {
      SERIALIZERS.acquireUninterruptibly();
      return this;
    }
  }

  /** Takes 20 ms of CPU time to write, and as much to read. */
  private record CostlyToSerialize() implements Serializable {
    private Object writeReplace() {
      compute();
      return this;
    }

    private Object readResolve() {
      compute();
      DESERIALIZED.incrementAndGet();
      return this;
    }

    private static void compute() {
      long endNanos = System.nanoTime() + Duration.ofMillis(20).toNanos();
      while (System.nanoTime() - endNanos < 0) {
        Thread.onSpinWait();
      }
    }
  }

  @Test
  void serializers_that_keep_all_akka_connections_busy_cause_no_controller_election() {
    try (var kit = TidemarkTestKit.threeNodes().withSettings(SETTINGS).start()) {
      List<ActorSystem<Void>> nodes = IntStream.rangeClosed(1, 3).mapToObj(kit::node).toList();
      nodes.forEach(Counters::awaitUp);
      int epoch = controllerEpochOf(kit);

      for (int i = 0; i < COSTLY_MESSAGES_PER_LINK; i++) {
        sendOnAllLinks(nodes, new CostlyToSerialize());
      }
      await(() -> DESERIALIZED.get() == LINKS * COSTLY_MESSAGES_PER_LINK);

      assertEquals(epoch, controllerEpochOf(kit));
      nodes.forEach(it -> assertEquals(List.of(), failoversOf(it)));
    }
  }

  @BeforeEach
  void blockSerializers() {
    SERIALIZERS.drainPermits();
  }

  @Test
  void a_node_stays_while_its_serializers_hold_up_akkas_heartbeats() {
    assertThatBusyFirstNodeStays(
        "",
        kit -> {
          send(kit.node(1), kit.node(2), new SlowToWrite());
          send(kit.node(1), kit.node(3), new SlowToWrite());
        });
  }

  @Test
  void a_node_stays_while_its_deserializers_hold_up_akkas_heartbeats() {
    // Which messages share an inbound lane is random, so one message has to occupy all threads.
    assertThatBusyFirstNodeStays(
        "akka.remote.default-remote-dispatcher.fork-join-executor"
            + " { parallelism-min = 1, parallelism-max = 1 }",
        kit -> send(kit.node(2), kit.node(1), new SlowToRead()));
  }

  private static void assertThatBusyFirstNodeStays(
      String settings, Consumer<TidemarkTestKit> occupyThreads) {
    try (var kit =
        TidemarkTestKit.threeNodes().withSettings(SETTINGS + PATIENT + settings).start()) {
      List<ActorSystem<Void>> nodes = IntStream.rangeClosed(1, 3).mapToObj(kit::node).toList();
      nodes.forEach(Counters::awaitUp);
      nodes.forEach(Counters::startOn);
      askAll(kit.node(1));

      try {
        occupyThreads.accept(kit);
        await(() -> !reachesAll(nodes.get(1)) && !reachesAll(nodes.get(2)));
        outlastSession();
      } finally {
        SERIALIZERS.release(LINKS);
      }

      await(EntityLeaseGate.of(nodes.getFirst().classicSystem())::isOpen);
      await(() -> nodes.stream().allMatch(SlowSerializerTest::reachesAll));
      askAll(kit.node(1));
      nodes.forEach(it -> assertEquals(List.of(), failoversOf(it)));
    }
  }

  private static boolean reachesAll(ActorSystem<Void> node) {
    return Cluster.get(node.classicSystem()).state().getUnreachable().isEmpty();
  }

  private static void outlastSession() {
    long earlierLeasesExpiredNanos = System.nanoTime() + LONGER_THAN_A_SESSION.toNanos();
    await(() -> System.nanoTime() - earlierLeasesExpiredNanos > 0);
  }

  @Test
  void serializers_that_block_all_links_cause_no_election_and_no_lease_expiry() {
    try (var kit = TidemarkTestKit.threeNodes().withSettings(SETTINGS + PATIENT).start()) {
      List<ActorSystem<Void>> nodes = IntStream.rangeClosed(1, 3).mapToObj(kit::node).toList();
      nodes.forEach(Counters::awaitUp);
      nodes.forEach(Counters::startOn);
      askAll(kit.node(1));
      int epoch = controllerEpochOf(kit);

      try {
        sendOnAllLinks(nodes, new SlowToRead());
        await(() -> SERIALIZERS.getQueueLength() >= nodes.size());
        sendOnAllLinks(nodes, new SlowToWrite());

        outlastSession();
        for (ActorSystem<Void> node : nodes) {
          await(EntityLeaseGate.of(node.classicSystem())::isOpen);
        }
        assertThat(SERIALIZERS.getQueueLength()).isGreaterThanOrEqualTo(2 * nodes.size());
      } finally {
        SERIALIZERS.release(2 * LINKS);
      }

      askAll(kit.node(1));
      assertEquals(epoch, controllerEpochOf(kit));
      nodes.forEach(it -> assertEquals(List.of(), failoversOf(it)));
    }
  }

  private static int controllerEpochOf(TidemarkTestKit kit) {
    return kit.client().admin().describeQuorum().toCompletableFuture().join().leaderEpoch();
  }

  private static void sendOnAllLinks(List<ActorSystem<Void>> nodes, Object message) {
    for (ActorSystem<Void> from : nodes) {
      nodes.stream().filter(to -> to != from).forEach(to -> send(from, to, message));
    }
  }

  private static void send(ActorSystem<Void> from, ActorSystem<Void> to, Object message) {
    from.classicSystem()
        .actorSelection(to.address() + "/user/nobody")
        .tell(message, ActorRef.noSender());
  }
}
