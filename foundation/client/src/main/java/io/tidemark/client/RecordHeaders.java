package io.tidemark.client;

import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Finds a header by its name, in the same way for produced and consumed records. */
final class RecordHeaders {
  private RecordHeaders() {}

  /** Returns the last header with this name. Reading its value does not affect other readers. */
  static Optional<Header> last(List<Header> headers, String name) {
    for (Header header : headers.reversed()) {
      if (name.equals(header.key())) {
        ByteBuffer value = header.value();
        return Optional.of(value == null ? header : new Header(name, value.duplicate()));
      }
    }
    return Optional.empty();
  }
}
