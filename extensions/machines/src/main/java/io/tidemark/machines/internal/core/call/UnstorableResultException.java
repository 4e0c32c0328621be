package io.tidemark.machines.internal.core.call;

/**
 * Reports that an external call, such as a payment request, has succeeded but that its result
 * cannot be serialized. The call is not retried, because that would only repeat the side effect.
 */
public final class UnstorableResultException extends RuntimeException {
  public UnstorableResultException(Throwable cause) {
    super("the function succeeded, but its result cannot be stored", cause, false, false);
  }
}
