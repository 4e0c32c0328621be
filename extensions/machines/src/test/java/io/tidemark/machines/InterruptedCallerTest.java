package io.tidemark.machines;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class InterruptedCallerTest {
  record Get() implements Query<Long, Long> {}

  private final ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "interrupted");

  @AfterEach
  void stop() {
    system.terminate();
  }

  /** Uses many types, because the request must arrive before the type's actor has started. */
  @Test
  void the_first_ask_from_an_interrupted_thread_does_not_hang_and_preserves_the_interrupt_flag() {
    Machines unreachable = Machines.connect(system, List.of("127.0.0.1:1"));
    for (int i = 0; i < 20; i++) {
      var type = MachineType.of("type-" + i, 0L).onQuery(Get.class, (sum, get) -> sum);
      var machine = unreachable.init(type).refFor("a").withTimeout(Duration.ofMillis(1));

      Thread.currentThread().interrupt();
      var call = machine.ask(new Get()).toCompletableFuture();

      assertTrue(Thread.interrupted());
      assertThrows(ExecutionException.class, () -> call.get(60, SECONDS));
    }
  }
}
