package io.tidemark.recipes;

import static io.tidemark.recipes.StateMachinesExamplesTest.await;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.machines.Machines;
import io.tidemark.machines.ParkedWork;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("long")
class ScheduledJobTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private final Locks locks = Locks.get(TIDEMARK.node(1));
  private final CompletableFuture<Instant> firstRun = new CompletableFuture<>();

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_run_that_has_lost_its_lock_is_repeated(boolean hangs) throws Exception {
    CompletableFuture<Instant> secondRun = new CompletableFuture<>();
    ScheduledJob job =
        ScheduledJob.start(
            locks,
            "lost-" + hangs,
            Schedule.every(Duration.ofMillis(10)),
            run -> {
              if (firstRun.complete(run.due())) {
                return run.lock()
                    .endClaim()
                    .thenCompose(done -> hangs ? new CompletableFuture<>() : completedFuture(done));
              }
              return completedFuture(secondRun.complete(run.due()));
            });

    assertEquals(await(firstRun), await(secondRun));
    await(job.stop());
  }

  @Test
  void stopping_a_job_does_not_wait_while_another_holder_has_the_job_lock() throws Exception {
    await(locks.acquire("tidemark.jobs.busy", Duration.ofHours(1)).granted());
    CompletableFuture<Done> due = new CompletableFuture<>();
    Schedule overdue =
        time -> {
          due.complete(Done.done());
          return time.plusNanos(1);
        };
    ScheduledJob job =
        ScheduledJob.start(
            locks, "busy", overdue, run -> completedFuture(firstRun.complete(run.due())));
    await(due);

    await(job.stop());

    assertFalse(firstRun.isDone());
  }

  @Test
  void a_shutdown_waits_for_the_unfinished_run_of_a_stopped_job() throws Exception {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "worker");
    CompletableFuture<Done> work = new CompletableFuture<>();
    CompletableFuture<Done> nextPhase = new CompletableFuture<>();
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseServiceStop(),
            "next",
            () -> {
              nextPhase.complete(Done.done());
              return nextPhase;
            });
    // The node runs the type of the jobs.
    ScheduledJob.start(locks, "idle", time -> Instant.MAX, run -> work).stop();
    ScheduledJob job =
        ScheduledJob.start(
            Locks.of(system, Machines.connect(system, TIDEMARK.addresses())),
            "last",
            Schedule.every(Duration.ofMillis(10)),
            run -> {
              firstRun.complete(run.due());
              return work;
            });
    await(firstRun);

    job.stop();
    system.terminate();

    assertThrows(TimeoutException.class, () -> nextPhase.get(500, TimeUnit.MILLISECONDS));
    work.complete(Done.done());
    await(nextPhase);
    await(system.getWhenTerminated());
  }

  @Test
  void a_failed_run_is_retried_and_listed_as_parked_until_it_is_discarded() throws Exception {
    AtomicInteger attempts = new AtomicInteger();
    CompletableFuture<Instant> nextRun = new CompletableFuture<>();
    ScheduledJob job =
        ScheduledJob.start(
            locks,
            "mail",
            Schedule.every(Duration.ofMillis(10)),
            run -> {
              firstRun.complete(run.due());
              if (run.due().equals(firstRun.join())) {
                attempts.incrementAndGet();
                throw new IllegalStateException("no server");
              }
              return completedFuture(nextRun.complete(run.due()));
            });
    ParkedWork parked = Machines.get(TIDEMARK.node(1)).parkedWork("tidemark.jobs");

    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> attempts.get() >= 2 && await(parked.list()).toString().contains("no server"));
    assertFalse(nextRun.isDone());
    assertTrue(await(parked.discard("mail", "run")));

    assertThat(await(nextRun)).isAfter(await(firstRun));
    await(job.stop());
  }

  @Test
  void the_backoff_of_a_discarded_run_does_not_delay_the_next_run() throws Exception {
    Machines machines = Machines.get(TIDEMARK.node(1));
    var machine = machines.init(JobMachine.TYPE).refFor("report");
    await(machine.ask(new JobMachine.Fail(JobMachine.Plan.NONE, "no server")));
    JobMachine.Seen failed = await(machine.ask(new JobMachine.Look()));
    Instant due = failed.now();
    Duration backoff = Duration.ofMinutes(1);
    var waiting = new JobMachine.Plan(due, due, due.plus(backoff), backoff, due);
    assertTrue(await(machine.ask(new JobMachine.Replace(failed.plan(), waiting))));
    ScheduledJob job =
        ScheduledJob.start(
            locks,
            "report",
            Schedule.every(Duration.ofMillis(10)),
            run -> completedFuture(firstRun.complete(run.due())));
    ParkedWork parked = machines.parkedWork("tidemark.jobs");

    Awaitility.await().atMost(backoff).until(() -> await(parked.discard("report", "run")));

    assertThat(await(firstRun)).isAfter(due);
    assertThat(await(machine.ask(new JobMachine.Look())).now()).isBefore(waiting.attemptAt());
    await(job.stop());
  }

  @Test
  void a_hung_run_is_shown_as_overdue_and_skipped_when_it_is_discarded() throws Exception {
    CompletableFuture<Instant> nextRun = new CompletableFuture<>();
    ScheduledJob job =
        ScheduledJob.start(
            locks,
            "hung",
            Schedule.every(Duration.ofMillis(10)),
            run ->
                firstRun.complete(run.due())
                    ? new CompletableFuture<>()
                    : completedFuture(nextRun.complete(run.due())));
    ParkedWork parked = Machines.get(TIDEMARK.node(1)).parkedWork("tidemark.jobs");
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> await(parked.list()).toString().contains("has not finished"));
    assertFalse(nextRun.isDone());

    assertTrue(await(parked.discard("hung", "overdue")));

    assertThat(await(nextRun)).isAfter(await(firstRun));
    await(job.stop());
  }

  @Test
  void a_run_that_releases_its_lock_is_not_repeated() throws Exception {
    CompletableFuture<Instant> secondRun = new CompletableFuture<>();
    ScheduledJob job =
        ScheduledJob.start(
            locks,
            "tidy",
            Schedule.every(Duration.ofMillis(10)),
            run -> {
              (firstRun.isDone() ? secondRun : firstRun).complete(run.due());
              return run.lock().release();
            });

    assertThat(await(secondRun)).isAfter(await(firstRun));
    await(job.stop());
  }

  @Test
  void a_duplicate_job_name_is_rejected_until_the_first_job_has_stopped() throws Exception {
    Supplier<ScheduledJob> start =
        () -> ScheduledJob.start(locks, "twin", time -> Instant.MAX, run -> completedFuture(run));
    ScheduledJob first = start.get();

    assertThrows(IllegalArgumentException.class, start::get);
    await(first.stop());
    await(start.get().stop());
  }
}
