package io.tidemark.protocol;

import io.tidemark.common.ErrorCode;

/** The response to a {@link Request}. */
public interface Response {
  ErrorCode error();
}
