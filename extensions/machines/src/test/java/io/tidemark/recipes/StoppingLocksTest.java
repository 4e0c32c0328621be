package io.tidemark.recipes;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertThrows;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import io.tidemark.machines.Machines;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class StoppingLocksTest {
  @Test
  void try_acquire_fails_on_shutdown_instead_of_reporting_that_the_lock_is_taken() {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "caller");
    Locks locks = Locks.of(system, Machines.connect(system, List.of("127.0.0.1:1")));
    var attempt = locks.tryAcquire("free", Duration.ofSeconds(10)).toCompletableFuture();

    system.terminate();

    assertThrows(ExecutionException.class, () -> attempt.get(30, SECONDS));
  }
}
