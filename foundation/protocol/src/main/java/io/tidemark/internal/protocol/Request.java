package io.tidemark.internal.protocol;

import io.tidemark.common.ErrorCode;

/**
 * A request to a broker, whether for a replica, a coordinator or the controller. Every request can
 * create its own error response, so that shared code such as authorization can reject it without
 * knowing its type.
 *
 * @param <A> type of the response
 */
public interface Request<A extends Response> {

  /**
   * The response when the request was rejected without any effect; {@code reason} is a text for
   * people.
   */
  A refused(ErrorCode error, String reason);
}
