package io.tidemark.recipes;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.coordination.lease.javadsl.LeaseProvider;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.machines.Machines;
import io.tidemark.recipes.internal.LockMachine;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A claim ends with its owner. With a time to live of a day, expiry cannot pass these tests. */
@Tag("long")
class ClaimsTest {
  private static final Duration DAY = Duration.ofDays(1);

  @RegisterExtension
  static final TidemarkTestKit NODES =
      TidemarkTestKit.threeNodes().withSettings("tidemark.lease.heartbeat-timeout = 1 day");

  private final Locks locks = Locks.get(NODES.node(1));

  ClaimsTest() {
    List.of(2, 3).forEach(id -> Locks.get(NODES.node(id)));
    NODES.awaitInSync(LockMachine.TYPE.topic());
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(90, SECONDS);
  }

  private FencedLock hold(String name) throws Exception {
    FencedLock lock = locks.acquire(name, DAY);
    await(lock.granted());
    return lock;
  }

  /** Returns the action that ends the block. */
  private static Runnable blockDefaultDispatcher() {
    Semaphore gate = new Semaphore(0);
    Semaphore entered = new Semaphore(0);
    int threads = Math.min(64, Math.max(2, Runtime.getRuntime().availableProcessors()));
    for (int i = 0; i < 200; i++) {
      NODES
          .node(1)
          .executionContext()
          .execute(
              () -> {
                entered.release();
                gate.acquireUninterruptibly();
              });
    }
    entered.acquireUninterruptibly(threads);
    return () -> gate.release(200);
  }

  private static long sessionRequests() {
    return Stream.of(1, 2, 3)
        .flatMap(id -> Node.of(NODES.node(id)).requestStatistics().stream())
        .filter(it -> it.request().startsWith("Session"))
        .mapToLong(it -> it.responseCount())
        .sum();
  }

  @Test
  void handing_a_lock_through_100_waiters_needs_fewer_than_ten_requests_per_waiter()
      throws Exception {
    int waiters = 100;
    FencedLock holder = hold("herd");
    long before = sessionRequests();
    var released =
        Stream.generate(() -> locks.acquire("herd", DAY))
            .limit(waiters)
            .map(lock -> lock.granted().thenCompose(token -> lock.release()))
            .toList();

    await(holder.release());
    for (var each : released) {
      await(each);
    }

    long requests = sessionRequests() - before;
    assertThat(requests).as(requests + " requests").isGreaterThan(waiters).isLessThan(10 * waiters);
  }

  @Test
  void cancelling_or_timing_out_the_wait_for_a_lock_withdraws_the_claim() throws Exception {
    FencedLock holder = hold("withdrawn");
    List<Consumer<CompletableFuture<Long>>> ways =
        List.of(
            it -> it.cancel(true),
            it -> it.orTimeout(1, MILLISECONDS),
            it -> it.completeOnTimeout(0L, 1, MILLISECONDS),
            it -> it.thenApply(token -> token).thenRun(() -> {}).orTimeout(1, MILLISECONDS),
            it ->
                assertThrows(
                    TimeoutException.class, () -> it.thenRun(() -> {}).get(1, MILLISECONDS)));

    for (var way : ways) {
      FencedLock waiter = locks.acquire("withdrawn", DAY);
      way.accept(waiter.granted().toCompletableFuture());
      await(waiter.ended());
    }

    await(holder.release());
    hold("withdrawn");
  }

  @Test
  void a_cancelled_try_acquire_leaves_the_lock_free() throws Exception {
    var attempt = locks.tryAcquire("cancelled", DAY).toCompletableFuture();
    if (!attempt.cancel(true)) {
      attempt.join().orElseThrow().release();
    }

    await(locks.holder("cancelled"));
    hold("cancelled");
  }

  @Test
  void after_a_timed_out_get_a_granted_lock_is_kept_only_if_the_caller_waits_for_it_again()
      throws Exception {
    List<FencedLock> holders = List.of(hold("returns"), hold("leaves"));
    FencedLock returns = locks.acquire("returns", DAY);
    FencedLock leaves = locks.acquire("leaves", DAY);
    for (FencedLock it : List.of(returns, leaves)) {
      assertThrows(
          TimeoutException.class, () -> it.granted().toCompletableFuture().get(1, MILLISECONDS));
    }

    holders.get(0).release();
    await(returns.granted());
    holders.get(1).release();

    await(leaves.ended());
    assertTrue(returns.isHeld());
  }

  @Test
  void cancelling_the_work_under_a_granted_lock_does_not_release_the_lock() throws Exception {
    FencedLock lock = hold("working");

    lock.granted()
        .thenCompose(token -> new CompletableFuture<>())
        .toCompletableFuture()
        .cancel(true);

    assertTrue(lock.isHeld());
  }

  @Test
  void a_graceful_shutdown_releases_held_locks_queued_claims_and_leases() throws Exception {
    Locks stopping = Locks.get(NODES.node(3));
    await(stopping.acquire("stopped", DAY).granted());
    stopping.acquire("stopped", DAY);
    assertTrue(
        await(
            LeaseProvider.get(NODES.node(3)).getLease("leased", "tidemark.lease", "3").acquire()));

    NODES.stop(3);
    NODES.restart(3);

    hold("stopped");
    hold("leased");
  }

  @Test
  void a_holder_is_notified_of_a_lost_lock_even_while_the_default_dispatcher_is_blocked()
      throws Exception {
    FencedLock lock = locks.acquire("busy", Duration.ofSeconds(2));
    await(lock.granted());
    Runnable unblock = blockDefaultDispatcher();
    try {
      var forced = Locks.get(NODES.node(2)).forceRelease("busy");

      await(lock.ended());
      await(forced);
    } finally {
      unblock.run();
    }
  }

  @Test
  void force_release_frees_the_lock_of_a_live_or_dead_holder_without_overlapping_holders()
      throws Exception {
    FencedLock live = hold("live");
    var dead = Machines.get(NODES.node(1)).init(LockMachine.TYPE).refFor("dead");
    long token = await(dead.ask(new LockMachine.Acquire("gone 1", DAY.toMillis(), true)));
    var overlaps = locks.acquire("live", DAY).granted().thenApply(next -> live.isHeld());

    var first = locks.forceRelease("live");
    var second = locks.forceRelease("dead");

    assertEquals(live.token(), await(first).orElseThrow().token());
    assertFalse(await(overlaps));
    LockHolder former = await(second).orElseThrow();
    assertEquals("gone", former.address());
    assertEquals(token, former.token());
    assertEquals(Optional.empty(), await(locks.forceRelease("dead")));
    assertThat(hold("dead").token()).isGreaterThan(token);
  }

  @Test
  void an_elected_leader_whose_behavior_factory_throws_is_reported_and_elected_again()
      throws Exception {
    Semaphore terms = new Semaphore(0);
    LeaderElection election =
        LeaderElection.start(
            locks,
            "faulty",
            DAY,
            lock -> {
              terms.release();
              throw new NoClassDefFoundError("no database");
            });

    assertTrue(terms.tryAcquire(2, 90, SECONDS));
    assertThat(BackgroundFailures.get(NODES.node(1)).current().toString()).contains("no database");
    await(election.stop());
  }
}
