package io.tidemark.machine.internal.core.call;

/**
 * Reports that a call's function has succeeded but its result cannot be serialized, so that the
 * call must not be retried.
 */
public final class UnstorableResultException extends RuntimeException {
  public UnstorableResultException(Throwable cause) {
    super("the function succeeded, but its result cannot be stored", cause, false, false);
  }
}
