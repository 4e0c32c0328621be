package io.tidemark.machine;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class InterruptedCallerTest {
  record Get() implements Query<Long, Long> {}

  private final ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "interrupted");

  @AfterEach
  void stop() {
    system.terminate();
  }

  /** Each type has an actor, and the call must arrive before that has started. */
  @Test
  void the_first_call_to_a_type_ends_and_keeps_the_interrupt() {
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
