package io.tidemark.internal.protocol;

import io.tidemark.common.ErrorCode;

/**
 * A broker's response to a {@code Request}. Every response has an error code, so that shared code
 * such as metrics can recognize a failure without knowing the response's type.
 */
public interface Response {
  ErrorCode error();
}
