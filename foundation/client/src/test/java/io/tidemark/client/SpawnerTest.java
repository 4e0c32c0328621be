package io.tidemark.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.ManualTime;
import akka.actor.typed.javadsl.Behaviors;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SpawnerTest {
  private static final String ONE_THREAD =
      """
      akka.actor.default-dispatcher {
        executor = thread-pool-executor
        thread-pool-executor.fixed-pool-size = 1
      }
      """;

  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.parseString(ONE_THREAD).withFallback(ManualTime.config()));
  private final TidemarkClient client =
      TidemarkClient.connect(kit.system(), List.of("127.0.0.1:1"));

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private CompletableFuture<?> spawn() {
    return client.spawn(Behaviors.empty()).toCompletableFuture();
  }

  @Test
  void spawning_an_actor_does_not_time_out_during_a_ten_second_process_pause() throws Exception {
    Semaphore pause = new Semaphore(0);
    kit.system().executionContext().execute(pause::acquireUninterruptibly);
    CompletableFuture<?> started = spawn();

    ManualTime.get(kit.system()).timePasses(Duration.ofSeconds(10));
    pause.release();

    assertNotNull(started.get(30, TimeUnit.SECONDS));
  }

  @Test
  void spawning_an_actor_fails_after_the_actor_system_has_terminated() {
    kit.shutdownTestKit();

    var failure = assertThrows(ExecutionException.class, () -> spawn().get(30, TimeUnit.SECONDS));

    assertEquals(IllegalStateException.class, failure.getCause().getClass());
  }

  /** On two cores, the JDK's default executor starts a thread for each task. */
  @Test
  void the_result_of_a_spawn_completes_on_the_application_dispatcher() throws Exception {
    Semaphore pause = new Semaphore(0);
    kit.system().executionContext().execute(pause::acquireUninterruptibly);
    CompletableFuture<String> thread = new CompletableFuture<>();
    spawn().thenRun(() -> thread.complete(Thread.currentThread().getName()));
    pause.release();

    assertThat(thread.get(30, TimeUnit.SECONDS)).contains(ApplicationDispatcher.ID);
  }
}
