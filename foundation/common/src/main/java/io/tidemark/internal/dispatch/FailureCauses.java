package io.tidemark.internal.dispatch;

import java.util.concurrent.CompletionException;

/** Unwraps the {@link CompletionException} around the failure of a {@code CompletionStage}. */
public final class FailureCauses {
  private FailureCauses() {}

  /**
   * Returns the cause of a {@link CompletionException}, or any other exception as it is. The null
   * that a successful stage passes to its callback is also returned as it is.
   */
  public static Throwable unwrap(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }
}
