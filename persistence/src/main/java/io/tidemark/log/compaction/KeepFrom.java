package io.tidemark.log.compaction;

import io.tidemark.common.Header;
import io.tidemark.record.RecordReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The header with which a record replaces only some of the older records of its key: those below an
 * offset. A key can so hold a history, such as the events of an entity after its last deletion.
 *
 * <p>A record with this header is never a tombstone, even without a value.
 */
public final class KeepFrom {
  public static final String NAME = "tidemark.keep-from";

  private static final ByteBuffer ENCODED_NAME =
      StandardCharsets.UTF_8.encode(NAME).asReadOnlyBuffer();

  private KeepFrom() {}

  /**
   * @param offset the first offset that the record does not replace; with 0 it replaces nothing
   */
  public static Header header(long offset) {
    return new Header(
        NAME, offset == 0 ? null : ByteBuffer.allocate(Long.BYTES).putLong(0, offset));
  }

  /**
   * The record replaces those of its key below the result. A value of another size than 8 bytes
   * counts as 0.
   */
  static long of(RecordReader record) {
    ByteBuffer value = record.header(ENCODED_NAME);
    if (value == null) {
      return record.offset();
    }
    return value.remaining() == Long.BYTES ? Math.min(value.getLong(0), record.offset()) : 0;
  }

  static boolean isTombstone(RecordReader record) {
    return !record.hasValue() && record.key() != null && record.header(ENCODED_NAME) == null;
  }
}
