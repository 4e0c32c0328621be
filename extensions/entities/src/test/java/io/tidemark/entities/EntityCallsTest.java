package io.tidemark.entities;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import akka.actor.ActorSystem;
import com.typesafe.config.ConfigFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EntityCallsTest {
  private final ActorSystem system =
      ActorSystem.create("calls", ConfigFactory.parseString("akka.actor.provider = local"));
  private final EntityCalls calls = EntityCalls.create(system);
  private final CompletableFuture<Boolean> held = new CompletableFuture<>();
  private final List<Integer> sent = new CopyOnWriteArrayList<>();

  EntityCallsTest() {
    IntStream.range(0, 8).forEach(it -> ask(() -> held));
  }

  private CompletableFuture<Boolean> ask(Supplier<CompletionStage<Boolean>> send) {
    return calls.ask("a", Duration.ofHours(1), left -> send.get()).toCompletableFuture();
  }

  private CompletableFuture<Boolean> send(int number) {
    return ask(() -> CompletableFuture.completedFuture(sent.add(number)));
  }

  private static Throwable failureOf(CompletionStage<?> call) {
    return assertThrows(ExecutionException.class, () -> call.toCompletableFuture().get(30, SECONDS))
        .getCause();
  }

  @AfterEach
  void stop() {
    system.terminate();
  }

  @Test
  void calls_keep_their_order_behind_one_that_is_cancelled_or_throws() throws Exception {
    send(-1).cancel(false);
    var throwing =
        ask(
            () -> {
              throw new AssertionError("of the application");
            });
    var results = IntStream.range(0, 100).mapToObj(this::send).toList();

    held.complete(true);

    results.get(99).get(30, SECONDS);
    assertEquals(IntStream.range(0, 100).boxed().toList(), sent);
    assertInstanceOf(AssertionError.class, failureOf(throwing));
  }

  @Test
  void a_waiting_call_is_refused_when_its_time_or_its_system_ends() {
    var patient = send(1);
    assertInstanceOf(
        CallRefusedException.class, failureOf(calls.ask("a", Duration.ofMillis(1), left -> held)));

    system.terminate();

    assertInstanceOf(CallRefusedException.class, failureOf(patient));
  }
}
