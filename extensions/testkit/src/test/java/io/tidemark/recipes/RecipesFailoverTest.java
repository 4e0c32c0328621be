package io.tidemark.recipes;

import static io.tidemark.recipes.StateMachinesExamplesTest.await;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.typed.ClusterSingleton;
import akka.cluster.typed.SingletonActor;
import akka.coordination.lease.javadsl.Lease;
import akka.coordination.lease.javadsl.LeaseProvider;
import io.tidemark.recipes.internal.LockMachine;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Elections, jobs and leases on three nodes that stop, die and are cut off. */
@Tag("long")
class RecipesFailoverTest {
  private static final List<Integer> NODES = List.of(1, 2, 3);

  /**
   * Akka never downs a node here, so only the lease can stop a singleton. After a network
   * partition, a node may need longer to leave than the 3 s that the test kit allows.
   */
  @RegisterExtension
  private final TidemarkTestKit nodes =
      TidemarkTestKit.threeNodes()
          .withNetworkFaults()
          .withSettings(
              """
              akka.cluster.singleton { use-lease = "tidemark.lease", lease-retry-interval = 200 ms }
              akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
              akka.cluster.split-brain-resolver.stable-after = 10 minutes
              akka.coordinated-shutdown.phases.cluster-exiting.timeout = 30 s
              tidemark.lease { heartbeat-timeout = 5 s, heartbeat-interval = 500 ms }
              """);

  /** The nodes on which the actor runs now. */
  private final Set<Integer> running = ConcurrentHashMap.newKeySet();

  @BeforeEach
  void startLocks() {
    NODES.forEach(this::locks);
    nodes.awaitInSync(LockMachine.TYPE.topic());
  }

  private Locks locks(int id) {
    return Locks.get(nodes.node(id));
  }

  private static void until(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .dontCatchUncaughtExceptions()
        .atMost(Duration.ofSeconds(90))
        .until(condition);
  }

  private Behavior<String> runningOn(int id) {
    return Behaviors.setup(
        context -> {
          running.add(id);
          return Behaviors.receive(String.class)
              .onSignal(
                  PostStop.class,
                  signal -> {
                    running.remove(id);
                    return Behaviors.same();
                  })
              .build();
        });
  }

  private int awaitOneOtherThan(int node) {
    AtomicInteger found = new AtomicInteger();
    until(
        "one node other than " + node + " runs the actor",
        () -> {
          List<Integer> now = List.copyOf(running);
          found.set(now.size() == 1 ? now.get(0) : node);
          return found.get() != node;
        });
    return found.get();
  }

  private Lease lease(int id, String name) {
    return LeaseProvider.get(nodes.node(id).classicSystem())
        .getLease(name, "tidemark.lease", "test-" + id);
  }

  @Test
  void a_singleton_waits_for_its_lease_and_stops_when_its_node_is_isolated() throws Exception {
    String name = "tidemark-singleton-akka://tidemark/system/singletonManagerbilling";
    FencedLock blocker = locks(1).acquire(name, Duration.ofHours(1));
    await(blocker.granted());
    for (int id : NODES) {
      ClusterSingleton.get(nodes.node(id)).init(SingletonActor.of(runningOn(id), "billing"));
    }
    assertFalse(await(lease(2, name).acquire()));
    assertEquals(Set.of(), running);

    await(blocker.release());
    int oldest = awaitOneOtherThan(0);
    LockHolder holder = await(locks(1).holder(name)).orElseThrow();
    assertEquals(nodes.node(oldest).address().toString(), holder.address());

    nodes.isolate(oldest);
    Lease rival = lease(oldest % 3 + 1, name);
    until("the rival has the lease", () -> await(rival.acquire().exceptionally(failure -> false)));
    until("the singleton has stopped", running::isEmpty);

    await(rival.release());
    assertFalse(rival.checkLease());
    nodes.heal();
    assertEquals(oldest, awaitOneOtherThan(0));
    nodes.awaitInSync(LockMachine.TYPE.topic());

    nodes.stop(oldest);
    awaitOneOtherThan(oldest);
  }

  @Test
  void
      an_elected_leader_hands_over_on_shutdown_and_a_job_run_repeats_only_after_a_failure_or_a_node_crash()
          throws Exception {
    Map<Integer, Long> tokens = new ConcurrentHashMap<>();
    for (int id : NODES) {
      // With this time to live, only a release can pass the lock on.
      LeaderElection.start(
          locks(id),
          "importer",
          Duration.ofHours(1),
          lock -> {
            tokens.put(id, lock.token());
            return runningOn(id);
          });
    }
    int first = awaitOneOtherThan(0);
    nodes.stop(first);
    assertThat(tokens.get(awaitOneOtherThan(first))).isGreaterThan(tokens.get(first));
    assertEquals(2, tokens.size());
    nodes.restart(first);
    startLocks();

    List<Instant> runs = new CopyOnWriteArrayList<>();
    CompletableFuture<Integer> hanging = new CompletableFuture<>();
    for (int id : NODES) {
      ScheduledJob.start(
          locks(id),
          "report",
          Schedule.every(Duration.ofMillis(200)),
          run -> {
            runs.add(run.due());
            if (runs.size() == 2) {
              throw new IllegalStateException("this run fails on purpose");
            }
            return runs.size() == 5 && hanging.complete(id)
                ? new CompletableFuture<>()
                : completedFuture(Done.done());
          });
    }
    int killed = await(hanging);
    nodes.awaitInSync("__machines.tidemark.jobs");
    nodes.kill(killed);
    until("further runs", () -> runs.size() >= 8);

    List<Instant> eight = List.copyOf(runs).subList(0, 8);
    assertEquals(eight.get(4), eight.get(5), eight::toString);
    assertEquals(eight.get(1), eight.get(2), eight::toString);
    assertEquals(6, new HashSet<>(eight).size(), eight::toString);
  }

  @Test
  void an_isolated_elected_leader_stops_and_its_lease_is_reported_as_lost() throws Exception {
    CompletableFuture<FencedLock> term = new CompletableFuture<>();
    LeaderElection.start(
        locks(1),
        "importer",
        Duration.ofSeconds(5),
        lock -> {
          term.complete(lock);
          return runningOn(1);
        });
    CompletableFuture<Optional<Throwable>> lost = new CompletableFuture<>();
    Lease lease = lease(1, "printer");
    until(
        "the lease is acquired",
        () -> await(lease.acquire(lost::complete).exceptionally(failure -> false)));
    assertTrue(await(lease.acquire(lost::complete)) && lease.checkLease());
    FencedLock old = await(term);

    nodes.isolate(1);
    FencedLock next = locks(2).acquire("importer", Duration.ofHours(1));

    assertThat(await(next.granted())).isGreaterThan(old.token());
    assertFalse(old.isHeld());
    until("the old leader has stopped", running::isEmpty);
    assertThat(await(lost).orElseThrow().getMessage()).contains("'printer' was not renewed");
    assertFalse(lease.checkLease());

    nodes.heal();
    await(next.release());
    assertEquals(1, awaitOneOtherThan(0));
  }
}
