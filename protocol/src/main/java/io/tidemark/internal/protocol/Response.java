package io.tidemark.internal.protocol;

import io.tidemark.common.ErrorCode;

/** The response to a {@code Request}. */
public interface Response {
  ErrorCode error();
}
