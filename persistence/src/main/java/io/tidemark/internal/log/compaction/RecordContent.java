package io.tidemark.internal.log.compaction;

import io.tidemark.internal.record.RecordReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * Classifies a record for log compaction as application data, stored replies to commands, or
 * Tidemark's own bookkeeping in the topics of the replicated journal and of state machines.
 *
 * <p>Overwritten application data must be erased from disk within {@code max.compaction.lag.ms},
 * which requires rewriting the log. Bookkeeping records are overwritten all the time, and should
 * not force such a rewrite. Any key that is not listed here counts as application data, so a new
 * kind of record is erased in time.
 */
enum RecordContent {
  /** Application data, including timers and idempotency keys, which contain commands or replies. */
  DATA,
  /** The stored replies of a client session, which may quote the application's data. */
  REPLIES,
  BOOKKEEPING;

  private static final ByteBuffer SESSION_PREFIX = utf8("\0\0s");

  private static final List<ByteBuffer> BOOKKEEPING_PREFIXES =
      Stream.of(
              "\0\0l", // a leader's first record
              "\0\0v", // the version of the code
              "\0\0r", // the mapping of revisions
              "\0w\0", // the monotonic cluster time
              "\0a\0") // the last accepted message ID
          .map(RecordContent::utf8)
          .toList();

  /**
   * Classifies the reader's current record by its key. Outside of Tidemark's internal topics, every
   * record is application data.
   */
  static RecordContent of(RecordReader record, boolean isInternalTopic) {
    if (!isInternalTopic) {
      return DATA;
    }
    ByteBuffer key = record.key();
    // Most records have an application's key, and all prefixes begin with a zero byte.
    if (key == null || !key.hasRemaining() || key.get(key.position()) != 0) {
      return DATA;
    }
    if (startsWith(key, SESSION_PREFIX)) {
      return record.hasValue() ? REPLIES : BOOKKEEPING;
    }
    for (ByteBuffer prefix : BOOKKEEPING_PREFIXES) {
      if (startsWith(key, prefix)) {
        return BOOKKEEPING;
      }
    }
    return DATA;
  }

  private static boolean startsWith(ByteBuffer key, ByteBuffer prefix) {
    int mismatch = key.mismatch(prefix);
    return mismatch < 0 || mismatch == prefix.remaining();
  }

  private static ByteBuffer utf8(String text) {
    return StandardCharsets.UTF_8.encode(text);
  }
}
