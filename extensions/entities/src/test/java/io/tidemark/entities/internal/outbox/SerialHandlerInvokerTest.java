package io.tidemark.entities.internal.outbox;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class SerialHandlerInvokerTest {
  private final CompletableFuture<String> first = new CompletableFuture<>();

  @Test
  void a_handler_invocation_waits_for_the_previous_invocation_and_runs_even_if_that_fails() {
    SerialHandlerInvoker calls = new SerialHandlerInvoker(Runnable::run, Duration.ofDays(1));
    calls.invoke(() -> first);
    var second = calls.invoke(() -> CompletableFuture.completedFuture("b"));
    assertFalse(second.result().isDone());

    first.completeExceptionally(new IllegalStateException("planted"));

    assertEquals("b", second.timeLimitedResult().join());
  }

  @Test
  void a_timed_out_handler_invocation_unblocks_the_next_invocation_and_can_still_complete() {
    SerialHandlerInvoker calls = new SerialHandlerInvoker(Runnable::run, Duration.ofMillis(1));
    var hanging = calls.invoke(() -> first);

    assertEquals("b", calls.invoke(() -> CompletableFuture.completedFuture("b")).result().join());
    assertInstanceOf(
        TimeoutException.class,
        assertThrows(CompletionException.class, hanging.timeLimitedResult()::join).getCause());
    first.complete("a");
    assertEquals("a", hanging.result().join());
  }
}
