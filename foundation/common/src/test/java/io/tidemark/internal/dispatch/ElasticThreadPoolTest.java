package io.tidemark.internal.dispatch;

import static java.util.concurrent.CompletableFuture.runAsync;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ElasticThreadPoolTest {
  private final List<Thread> threads = new CopyOnWriteArrayList<>();
  private final ElasticThreadPool pool = new ElasticThreadPool(2, threads::add);
  private final ElasticThreadPool.TaskQueue lane = pool.newLane();
  private final CompletableFuture<Void> gate = new CompletableFuture<>();

  @AfterEach
  void open() {
    gate.complete(null);
  }

  @Test
  void ten_thousand_task_queues_share_at_most_twenty_threads() throws Exception {
    CountDownLatch done = new CountDownLatch(10_000);
    for (int i = 0; i < 10_000; i++) {
      pool.newLane().execute(done::countDown);
    }

    done.await();
    assertThat(threads.size()).as(threads::toString).isLessThanOrEqualTo(20);
  }

  @Test
  void a_task_runs_although_earlier_tasks_in_its_queue_are_blocked_or_spinning() throws Exception {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      lane.execute(gate::join);
      lane.execute(new FutureTask<>(socket::accept));
      lane.execute(
          () -> {
            while (!gate.isDone()) {
              Thread.onSpinWait();
            }
          });

      runAsync(() -> {}, lane).get();
    }
  }

  /** A monitor that sampled an idle pool every 10 ms would wait 200 times before it exits. */
  @Test
  void the_monitor_rests_while_the_pool_is_idle() throws Exception {
    runAsync(() -> {}, lane).get();
    Thread monitor = threads.get(0);
    long waits = 0;

    for (ThreadInfo info; (info = infoOf(monitor)) != null; monitor.join(50)) {
      waits = info.getWaitedCount();
    }

    assertThat(waits).isLessThan(50);
  }

  @Test
  void a_resting_monitor_wakes_up_when_a_task_blocks() throws Exception {
    runAsync(() -> {}, lane).get();
    Thread monitor = threads.get(0);
    while (monitor.isAlive() && LockSupport.getBlocker(monitor) != pool) {
      monitor.join(1);
    }

    lane.execute(gate::join);

    runAsync(() -> {}, lane).get();
  }

  private static ThreadInfo infoOf(Thread thread) {
    return ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
  }

  @Test
  void a_blocked_ordered_queue_delays_only_its_own_tasks() throws Exception {
    List<ElasticThreadPool.TaskQueue> ordered =
        List.of(pool.newOrderedLane(), pool.newOrderedLane());
    ordered.forEach(it -> it.execute(gate::join));
    var later = runAsync(() -> {}, ordered.get(0));

    runAsync(() -> {}, lane).get();
    assertFalse(later.isDone());
    open();
    later.get();
  }

  @Test
  void
      a_queue_at_its_thread_limit_blocks_neither_other_queues_nor_the_results_that_its_tasks_await()
          throws Exception {
    CountDownLatch entered = new CountDownLatch(ElasticThreadPool.MAX_THREADS_PER_LANE);
    for (int i = 0; i < ElasticThreadPool.MAX_THREADS_PER_LANE + 10; i++) {
      lane.execute(
          () -> {
            var result = lane.deliver(gate).toCompletableFuture();
            entered.countDown();
            result.join();
          });
    }
    entered.await();

    runAsync(() -> {}, pool).get();
    assertEquals(10, lane.queuedTaskCount());
    open();
    runAsync(() -> {}, lane).get();
  }

  @Test
  void an_interrupt_does_not_reach_the_next_task() throws Exception {
    lane.execute(() -> Thread.currentThread().interrupt());

    assertFalse(CompletableFuture.supplyAsync(Thread::interrupted, lane).get());
  }

  @Test
  @Tag("long")
  void idle_threads_terminate_and_new_threads_start_for_later_tasks() throws Exception {
    runAsync(() -> {}, lane).get();
    await().forever().until(() -> threads.stream().noneMatch(Thread::isAlive));

    lane.execute(gate::join);
    runAsync(() -> {}, lane).get();
  }
}
