package io.tidemark.client.internal.transport;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.TidemarkException;

/**
 * A client's request got no usable response: it timed out, the broker was unreachable or not ready,
 * or the client's actor system has terminated. The request may or may not have taken effect.
 */
public final class NoResponseException extends TidemarkException {
  /**
   * Creates an exception whose error code says why there was no usable response.
   *
   * @param error REQUEST_TIMED_OUT, or BROKER_NOT_AVAILABLE or RESTORING when brokers run but
   *     cannot serve requests yet, or CLIENT_CLOSED when the actor system has terminated
   */
  NoResponseException(ErrorCode error, String message) {
    super(error, message);
  }

  /**
   * Returns {@code CLIENT_CLOSED} if that is this exception's error, and otherwise {@code
   * REQUEST_TIMED_OUT}. It serves operations that report every unavailable broker as a timeout.
   */
  public ErrorCode timedOutOrClosed() {
    return error() == ErrorCode.CLIENT_CLOSED ? error() : ErrorCode.REQUEST_TIMED_OUT;
  }
}
