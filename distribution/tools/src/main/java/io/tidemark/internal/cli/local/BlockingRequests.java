package io.tidemark.internal.cli.local;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Blocks on the results of the asynchronous client API with a timeout, so that the demo and the
 * benchmarks can be written as sequential code.
 */
public final class BlockingRequests {
  private static final long TIMEOUT_SECONDS = 60;

  private BlockingRequests() {}

  /**
   * Returns the result, or throws the unwrapped cause of the failure. It waits for at most a
   * minute.
   */
  public static <T> T await(CompletionStage<T> stage) throws Exception {
    try {
      return stage.toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      Throwable cause = e.getCause() instanceof CompletionException c ? c.getCause() : e.getCause();
      throw cause instanceof Exception failure ? failure : e;
    } catch (TimeoutException e) {
      throw new IllegalStateException("no answer within " + TIMEOUT_SECONDS + " s", e);
    }
  }

  /** Waits up to the given time for the future to complete, ignoring failures and timeouts. */
  public static void awaitQuietly(CompletableFuture<?> future, long timeoutMs)
      throws InterruptedException {
    try {
      future.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      return;
    }
  }
}
