package io.tidemark.internal.format;

import io.tidemark.common.Header;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordReader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A record header that tells log compaction to keep the earlier records of the same key from a
 * given offset on. Normally only the latest record of a key survives. With this header, a key can
 * hold a history, such as an entity's events. For example, a record with the value 40 in this
 * header supersedes only its key's records below offset 40.
 *
 * <p>A record with this header is never a tombstone, even without a value.
 */
public final class KeepFromHeader {
  public static final String NAME = "tidemark.keep-from";

  /**
   * The name of a header that, in an internal topic, keeps a record from superseding any others.
   * Every event of an entity carries it, so the name is short, and its value doubles as the event's
   * {@code StreamLinkHeader}. In other topics, the header has no meaning.
   */
  public static final String KEEP_ALL = "+";

  private static final String NO_LAG_NAME = "tidemark.no-lag";

  /**
   * A header that lets compaction remove the superseded records before the topic's minimum
   * compaction lag has passed.
   */
  public static final Header NO_LAG = new Header(NO_LAG_NAME, null);

  private KeepFromHeader() {}

  /**
   * Creates a header that makes compaction keep the key's records from the given offset on. With
   * offset 0, it keeps all of them.
   *
   * @param offset the first offset that the record does not replace; with 0 it replaces nothing
   */
  public static Header header(long offset) {
    return new Header(
        NAME, offset == 0 ? null : ByteBuffer.allocate(Long.BYTES).putLong(0, offset));
  }

  /**
   * Returns the offset below which the record supersedes the records with the same key. A header
   * value that is not 8 bytes long counts as 0.
   */
  public static long keepFromOffset(RecordReader record, boolean isInternalTopic) {
    return isInternalTopic && record.hasHeader(KEEP_ALL)
        ? 0
        : keepFromOffset(record.header(NAME), record.offset());
  }

  /** Returns the offset below which a record of an internal topic supersedes its key's records. */
  public static long keepFromOffset(Record record) {
    ByteBuffer value = null;
    for (Header header : record.headers()) {
      if (header.key().equals(KEEP_ALL)) {
        return 0;
      } else if (header.key().equals(NAME)) {
        value = header.value() == null ? ByteBuffer.allocate(0) : header.value().slice();
      }
    }
    return keepFromOffset(value, record.offset());
  }

  private static long keepFromOffset(@Nullable ByteBuffer value, long offset) {
    if (value == null) {
      return offset;
    }
    return value.remaining() == Long.BYTES ? Math.min(value.getLong(0), offset) : 0;
  }

  /**
   * Returns whether the current record deletes its key, which it does if it has a key, no value and
   * no keep-from header.
   */
  public static boolean isTombstone(RecordReader record) {
    return !record.hasValue() && record.hasKey() && !record.hasHeader(NAME);
  }

  /** Returns whether the current record has the header {@link #NO_LAG}. */
  public static boolean hasNoLag(RecordReader record) {
    return record.hasHeader(NO_LAG_NAME);
  }
}
