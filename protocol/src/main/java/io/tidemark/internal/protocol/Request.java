package io.tidemark.internal.protocol;

import io.tidemark.common.ErrorCode;

/**
 * A request to a broker from any sender.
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
