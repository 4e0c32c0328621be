package io.tidemark.entities.internal.outbox;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.ActorSystem;
import akka.actor.CoordinatedShutdown;
import akka.stream.javadsl.Source;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class ReaderRestarterTest {
  private final ActorSystem system =
      ActorSystem.create(
          "restarts",
          ConfigFactory.parseString("akka.coordinated-shutdown.default-phase-timeout = 60 s"));

  private void failTwice(String what) throws InterruptedException {
    Semaphore attempts = new Semaphore(0);
    ReaderRestarter.restartWithBackoff(
            system,
            what,
            () -> {
              attempts.release();
              return Source.failed(new IllegalStateException("closed"));
            })
        .run(system);
    assertTrue(attempts.tryAcquire(2, 30, SECONDS));
  }

  @Test
  void a_failure_during_a_shutdown_is_not_reported() throws Exception {
    CompletableFuture<Done> mayEnd = new CompletableFuture<>();
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    shutdown.addTask(CoordinatedShutdown.PhaseServiceStop(), "test", () -> mayEnd);
    try {
      failTwice("before");
      shutdown.runAll(CoordinatedShutdown.unknownReason());
      failTwice("during");

      assertEquals(
          List.of("before"),
          BackgroundFailures.get(system).current().stream().map(it -> it.work()).toList());
    } finally {
      mayEnd.complete(Done.done());
      system.terminate();
    }
  }
}
