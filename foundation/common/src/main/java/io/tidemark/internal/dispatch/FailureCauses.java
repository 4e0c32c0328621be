package io.tidemark.internal.dispatch;

import java.util.concurrent.CompletionException;

/** Unwraps the {@link CompletionException} around the failure of a {@code CompletionStage}. */
public final class FailureCauses {
  private FailureCauses() {}

  /** Removes the wrapper that a dependent stage adds. Null stays null. */
  public static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }
}
