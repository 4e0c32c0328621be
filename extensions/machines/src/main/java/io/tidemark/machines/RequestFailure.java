package io.tidemark.machines;

import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;
import java.util.Optional;

/**
 * Tells a {@linkplain MachineType#onFailure failure handler} why an external call or a message will
 * never have a result. The request may still have taken effect, for example if only its response
 * was lost. Do not implement this interface, because later releases may add methods.
 */
@ApiMayChange
@DoNotInherit
public interface RequestFailure {
  /** Why Tidemark has given up. */
  enum Reason {
    /** The {@linkplain RetryPolicy#withMaxAttempts last attempt} has failed or timed out. */
    ATTEMPTS_EXHAUSTED,
    /**
     * An attempt has failed with a {@linkplain RetryPolicy#withNonRetryable non-retryable}
     * exception.
     */
    NOT_RETRYABLE,
    /** The function has succeeded, but its result is too large or cannot be serialized. */
    RESULT_NOT_STORED,
    /** An operator has discarded the request or its parked result. */
    DISCARDED
  }

  /** Returns why Tidemark has given up. */
  Reason reason();

  /**
   * Returns a description for people, of at most 1,000 characters. It may include internal details
   * such as class names.
   */
  String message();

  /**
   * Returns the fully qualified class name of the exception with which a call last failed, if any.
   */
  Optional<String> exceptionClass();

  /** Returns how many attempts of the call have failed, or 0 for a message. */
  long attempts();

  /**
   * Returns the {@linkplain CallAttempt#callId ID of the call}, with which a compensation can refer
   * to it. It is empty for a message.
   */
  Optional<String> callId();
}
