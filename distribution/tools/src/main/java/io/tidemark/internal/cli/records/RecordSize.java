package io.tidemark.internal.cli.records;

import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Estimates the heap that a record takes, so that both commands can bound what they hold. */
final class RecordSize {
  /** The objects around the bytes of a record or of a header. */
  private static final int OVERHEAD_BYTES = 200;

  private RecordSize() {}

  static long of(long keyAndValueBytes, List<Header> headers) {
    long bytes = OVERHEAD_BYTES + keyAndValueBytes;
    for (Header header : headers) {
      bytes += OVERHEAD_BYTES + 3L * header.key().length() + of(header.value());
    }
    return bytes;
  }

  static long of(@Nullable ByteBuffer content) {
    return content == null ? 0 : content.remaining();
  }

  static long of(byte @Nullable [] content) {
    return content == null ? 0 : content.length;
  }
}
