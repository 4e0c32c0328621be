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
   * Creates the response that rejects this request, which has then had no effect.
   *
   * @param reason a human-readable error message
   */
  A errorResponse(ErrorCode error, String reason);
}
