package io.tidemark.client.internal.transport;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A client's request got no usable response: it timed out, the broker was unreachable or not ready,
 * or the client's actor system has terminated. The request may or may not have taken effect.
 */
public final class NoResponseException extends TidemarkException {
  private final boolean isOutdated;

  /**
   * Creates an exception whose error code says why there was no usable response.
   *
   * @param error REQUEST_TIMED_OUT, or BROKER_NOT_AVAILABLE or RESTORING when brokers run but
   *     cannot serve requests yet, or CLIENT_CLOSED when the actor system has terminated
   */
  NoResponseException(ErrorCode error, String message) {
    this(error, message, /* isOutdated= */ false);
  }

  private NoResponseException(ErrorCode error, String message, boolean isOutdated) {
    super(error, message);
    this.isOutdated = isOutdated;
  }

  /** Creates the failure for a response whose metadata is older than what the client has seen. */
  static NoResponseException outdated(String address) {
    return new NoResponseException(
        ErrorCode.BROKER_NOT_AVAILABLE,
        "the broker at %s is behind".formatted(address),
        /* isOutdated= */ true);
  }

  boolean isOutdated() {
    return isOutdated;
  }

  /**
   * Returns {@code CLIENT_CLOSED} if that is this exception's error, and otherwise {@code
   * REQUEST_TIMED_OUT}. It serves operations that report every unavailable broker as a timeout.
   */
  public ErrorCode timedOutOrClosed() {
    return error() == ErrorCode.CLIENT_CLOSED ? error() : ErrorCode.REQUEST_TIMED_OUT;
  }
}
