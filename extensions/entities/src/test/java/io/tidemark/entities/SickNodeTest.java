package io.tidemark.entities;

import static io.tidemark.entities.Counters.LONG_TIMEOUTS;
import static io.tidemark.entities.Counters.SETTINGS;
import static io.tidemark.entities.Counters.ask;
import static io.tidemark.entities.Counters.askAll;
import static io.tidemark.entities.Counters.await;
import static io.tidemark.entities.Counters.awaitRegions;
import static io.tidemark.entities.Counters.failoversOf;
import static io.tidemark.entities.Counters.startOn;
import static io.tidemark.entities.Counters.uidOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.cluster.ddata.typed.javadsl.DistributedData;
import akka.cluster.typed.Cluster;
import akka.stream.Materializer;
import io.tidemark.cluster.Failover;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.failover.internal.EntityLeaseGate;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks on real nodes the failover rules that the simulator's profile {@code links} covers. */
@Tag("long")
class SickNodeTest {
  /** A busy machine must not look like a fault. Akka's detector only counts for broken links. */
  private static final String PATIENT =
      """
      tidemark.controller { session-timeout = 5 s, fetch-timeout = 2 s }
      akka.cluster.failure-detector.acceptable-heartbeat-pause = 2 s
      akka.cluster.sharded-daemon-process.keep-alive-interval = 1 s
      """;

  private final Workers workers = new Workers();

  private static TidemarkTestKit threeNodes(String settings) {
    TidemarkTestKit kit =
        TidemarkTestKit.threeNodes().withNetworkFaults().withSettings(SETTINGS + settings).start();
    nodesOf(kit).forEach(Counters::awaitUp);
    return kit;
  }

  private static List<ActorSystem<Void>> nodesOf(TidemarkTestKit kit) {
    return IntStream.rangeClosed(1, 3).mapToObj(kit::node).toList();
  }

  private static List<Long> uidsOf(TidemarkTestKit kit) {
    return nodesOf(kit).stream().map(Counters::uidOf).toList();
  }

  /** Returns the node with all work: the oldest one, which has the singletons. */
  private int startWorkers(TidemarkTestKit kit) {
    int oldest = 1;
    for (int id = 2; id <= 3; id++) {
      var member = Cluster.get(kit.node(id)).selfMember();
      oldest = member.isOlderThan(Cluster.get(kit.node(oldest)).selfMember()) ? id : oldest;
    }
    long first = uidOf(kit.node(oldest));
    // A daemon process reads its state from most nodes.
    nodesOf(kit).forEach(it -> DistributedData.get(it).replicator());
    // So does a shard coordinator, and a node answers only once it hosts some entity type.
    nodesOf(kit).forEach(Counters::startOn);
    workers.startOn(kit.node(oldest));
    workers.awaitAllKinds(first, true);
    nodesOf(kit).stream().filter(it -> uidOf(it) != first).forEach(workers::startOn);
    return oldest;
  }

  /** Returns when the new owners have all worked twice, so that the old one had time to. */
  private void assertMovedWithoutOverlap(long from) {
    workers.awaitAllKinds(from, false);
    assertEquals(Set.of(), workers.kindsRunningAfterTakeover(from));
    workers.clearHistory();
    workers.awaitAllKinds(from, false);
    assertEquals(Set.of(), workers.kindsThatRan(from, true));
  }

  @Test
  void
      the_workers_of_an_isolated_node_move_without_overlap_while_its_unrelated_streams_keep_running() {
    try (TidemarkTestKit kit = threeNodes(PATIENT)) {
      int oldest = startWorkers(kit);
      AtomicInteger others = new AtomicInteger();
      Workers.stream(others::incrementAndGet, Materializer.matFromSystem(kit.node(oldest)));
      long cutOff = uidOf(kit.node(oldest));

      kit.isolate(oldest);

      assertMovedWithoutOverlap(cutOff);
      others.set(0);
      await(() -> others.get() > 0);
    }
  }

  @Test
  void the_workers_of_a_node_whose_remoting_alone_has_failed_move_without_overlap() {
    try (TidemarkTestKit kit = threeNodes(PATIENT)) {
      int oldest = startWorkers(kit);
      ActorSystem<Void> node = kit.node(oldest);
      await(
          () ->
              Node.of(node).broker().image().brokers().values().stream()
                  .allMatch(RegisteredBroker::started));
      Executor remoting =
          node.dispatchers()
              .lookup(DispatcherSelector.fromConfig("akka.remote.default-remote-dispatcher"));
      CompletableFuture<Void> released = new CompletableFuture<>();
      long uid = uidOf(node);

      try {
        IntStream.range(0, 200).forEach(i -> remoting.execute(() -> block(released::isDone)));
        assertMovedWithoutOverlap(uid);
      } finally {
        released.complete(null);
      }
    }
  }

  @Test
  void a_leaving_node_gives_up_its_lease_before_it_is_removed_from_the_cluster() {
    try (TidemarkTestKit kit =
        TidemarkTestKit.singleNode().withSettings(SETTINGS + LONG_TIMEOUTS).start()) {
      ActorSystem<Void> node = kit.node(1);
      startOn(node);
      ask(node, "first");
      EntityLeaseGate gate = EntityLeaseGate.of(node.classicSystem());
      CompletableFuture<Boolean> wasOpen = new CompletableFuture<>();
      CoordinatedShutdown.get(node)
          .addTask(
              CoordinatedShutdown.PhaseClusterExitingDone(),
              "look",
              () -> {
                wasOpen.complete(gate.isOpen());
                return CompletableFuture.completedFuture(Done.getInstance());
              });

      kit.stop(1);

      assertEquals(false, wasOpen.getNow(true));
    }
  }

  @Test
  void
      blocked_dispatchers_and_a_full_network_outage_down_no_node_but_a_broken_link_downs_exactly_one() {
    try (TidemarkTestKit kit = threeNodes(PATIENT)) {
      nodesOf(kit).forEach(Counters::startOn);
      awaitRegions(kit.node(1));
      askAll(kit.node(1));
      List<Long> uids = uidsOf(kit);

      leasesAreRenewedWhileDispatchersAreBlocked(kit);
      assertEquals(uids, uidsOf(kit));

      IntStream.rangeClosed(1, 3).forEach(kit::isolate);
      nodesOf(kit).forEach(it -> await(() -> unreachableFrom(it) == 2 && !hasLease(it)));
      kit.heal();
      nodesOf(kit).forEach(it -> await(() -> unreachableFrom(it) == 0 && hasLease(it)));
      askAll(kit.node(1));
      assertEquals(uids, uidsOf(kit));

      List<ActorSystem<Void>> nodes = nodesOf(kit);
      await(() -> nodes.stream().anyMatch(it -> Node.of(it).status().isController()));
      int third =
          nodes.stream().map(it -> Node.of(it).status().isController()).toList().indexOf(true) + 1;
      kit.disconnect(third % 3 + 1, (third + 1) % 3 + 1);
      await(() -> !failoversOf(kit.node(third)).isEmpty());
      int ended = failoversOf(kit.node(third)).get(0).brokerId();
      await(nodes.get(ended - 1).getWhenTerminated().toCompletableFuture()::isDone);
      ActorSystem<Void> peer = nodes.get(6 - third - ended - 1);
      askAll(peer);
      assertTrue(hasLease(peer) && hasLease(nodes.get(third - 1)));
      // The kit restarts the node behind the same broken link, so it may have ended again.
      assertEquals(
          List.of(ended),
          failoversOf(kit.node(third)).stream().map(Failover::brokerId).distinct().toList());
    }
  }

  private static void leasesAreRenewedWhileDispatchersAreBlocked(TidemarkTestKit kit) {
    CompletableFuture<Void> released = new CompletableFuture<>();
    try {
      for (ActorSystem<Void> node : nodesOf(kit)) {
        for (var which :
            List.of(DispatcherSelector.defaultDispatcher(), DispatcherSelector.blocking())) {
          Executor threads = node.dispatchers().lookup(which);
          // Not join(): the pool would notice that, and add threads.
          IntStream.range(0, 200).forEach(i -> threads.execute(() -> block(released::isDone)));
        }
      }
      long longerThanASession = System.nanoTime() + Duration.ofSeconds(6).toNanos();
      await(() -> System.nanoTime() - longerThanASession > 0);
      nodesOf(kit).forEach(node -> await(() -> hasLease(node)));
    } finally {
      released.complete(null);
    }
  }

  private static void block(BooleanSupplier until) {
    while (!until.getAsBoolean()) {
      LockSupport.parkNanos(100_000_000);
    }
  }

  private static boolean hasLease(ActorSystem<?> node) {
    return EntityLeaseGate.of(node.classicSystem()).isOpen();
  }

  private static int unreachableFrom(ActorSystem<?> node) {
    return Cluster.get(node).state().getUnreachable().size();
  }
}
