package io.tidemark.recipes;

import static io.tidemark.recipes.StateMachinesExamplesTest.await;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import akka.Done;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.tidemark.machine.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.LoggerFactory;

class ScheduledJobTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private final Locks locks = Locks.get(TIDEMARK.node(1));
  private final CompletableFuture<Instant> firstRun = new CompletableFuture<>();

  @Test
  void a_run_that_has_lost_its_lock_is_repeated() throws Exception {
    CompletableFuture<Instant> secondRun = new CompletableFuture<>();
    ScheduledJob job =
        ScheduledJob.start(
            locks,
            "lost",
            Schedule.every(Duration.ofMillis(10)),
            run -> {
              if (firstRun.complete(run.due())) {
                return run.lock().release();
              }
              return completedFuture(secondRun.complete(run.due()));
            });

    assertEquals(await(firstRun), await(secondRun));
    await(job.stop());
  }

  @Test
  void a_stop_does_not_wait_for_the_run_of_another_node() throws Exception {
    await(locks.acquire("tidemark.jobs.busy", Duration.ofHours(1)).granted());
    CompletableFuture<Done> due = new CompletableFuture<>();
    Schedule overdue =
        time -> {
          due.complete(Done.done());
          return Instant.EPOCH;
        };
    ScheduledJob job =
        ScheduledJob.start(
            locks, "busy", overdue, run -> completedFuture(firstRun.complete(run.due())));
    await(due);

    await(job.stop());

    assertFalse(firstRun.isDone());
  }

  @Test
  void a_last_run_in_the_future_is_logged() throws Exception {
    CompletableFuture<Done> warned = new CompletableFuture<>();
    AppenderBase<ILoggingEvent> appender =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getFormattedMessage().startsWith("Job 'early' last ran at 2100")) {
              warned.complete(Done.done());
            }
          }
        };
    appender.start();
    ((Logger) LoggerFactory.getLogger(ScheduledJob.class)).addAppender(appender);
    await(
        ReplicatedMap.of(Machines.get(TIDEMARK.node(1)), "tidemark.jobs", Long.class)
            .put("early", Instant.parse("2100-01-01T00:00:00Z").toEpochMilli()));

    ScheduledJob job =
        ScheduledJob.start(
            locks,
            "early",
            Schedule.every(Duration.ofMillis(10)),
            run -> completedFuture(firstRun.complete(run.due())));

    await(warned);
    await(job.stop());
    assertFalse(firstRun.isDone());
    appender.stop();
  }
}
