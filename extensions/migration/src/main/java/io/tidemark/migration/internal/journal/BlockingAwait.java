package io.tidemark.migration.internal.journal;

import akka.actor.typed.ActorSystem;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Blocks a thread of the journal migration until a {@code CompletionStage} completes. Unlike {@code
 * join()}, it fails when the actor system terminates, because the stage might then never complete
 * and the migration would hang.
 */
final class BlockingAwait {
  private BlockingAwait() {}

  static <T> T await(ActorSystem<?> system, CompletionStage<T> stage) {
    while (!system.whenTerminated().isCompleted()) {
      try {
        return stage.toCompletableFuture().get(1, TimeUnit.SECONDS);
      } catch (TimeoutException ignored) {
        // Keep waiting. While the actor system runs, the operation's own timeout applies.
      } catch (ExecutionException e) {
        throw new CompletionException(e.getCause());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new CompletionException(e);
      }
    }
    throw new JournalException(
        ErrorCode.CLIENT_CLOSED,
        "The node has shut down; its log says why. Run the migration again");
  }
}
