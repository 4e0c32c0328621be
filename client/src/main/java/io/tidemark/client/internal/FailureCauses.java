package io.tidemark.client.internal;

import java.util.concurrent.CompletionException;

/** Finds the reason for the failure of a stage. */
public final class FailureCauses {
  private FailureCauses() {}

  /** Removes the wrapper that a dependent stage adds. Null stays null. */
  public static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }
}
