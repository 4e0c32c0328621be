package io.tidemark.internal.standby;

import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored replies of one client's session with a partition of a state machine type or the
 * replicated journal. They let any leader respond to a retried command without running it again
 * (rules M5 and M7 in docs/internals/modules.md). This class is immutable.
 *
 * <p>Commands carry consecutive sequence numbers. Their replies are written to the partition's log
 * together with the commands' own records, and are kept until the client acknowledges them or the
 * session expires.
 *
 * @param id the session's ID, which is the log offset of the record that opened the session
 * @param secret a number that the client chose when it opened the session. Its requests must repeat
 *     the number, so that another client cannot use the session by naming its ID
 * @param acknowledgedBelow the sequence number below which the client needs no more replies. A
 *     command with a lower sequence number is no longer executed
 * @param retained the log records with the replies that are still retained, oldest first. It always
 *     includes the session's latest record
 */
record ReplicatedSession(long id, long secret, long acknowledgedBelow, List<Replies> retained) {
  private static final byte VERSION = 1;
  private static final int SECRET_POSITION = 1;
  private static final int ACKNOWLEDGED_POSITION = SECRET_POSITION + Long.BYTES;
  private static final int FIRST_SEQUENCE_POSITION = ACKNOWLEDGED_POSITION + Long.BYTES;
  private static final int COUNT_POSITION = FIRST_SEQUENCE_POSITION + Long.BYTES;
  private static final int HEADER_BYTES = COUNT_POSITION + Integer.BYTES;

  /**
   * A log record with the replies to consecutive commands. They stay serialized until they are
   * needed.
   */
  record Replies(long offset, ByteBuffer value) {
    static Replies of(
        long offset,
        long secret,
        long acknowledgedBelow,
        long firstSequence,
        List<ByteBuffer> replies) {
      ByteBuffer value = LengthPrefixedList.joinAfterHeader(HEADER_BYTES, replies);
      value
          .put(0, VERSION)
          .putLong(SECRET_POSITION, secret)
          .putLong(ACKNOWLEDGED_POSITION, acknowledgedBelow);
      return new Replies(
          offset,
          value
              .putLong(FIRST_SEQUENCE_POSITION, firstSequence)
              .putInt(COUNT_POSITION, replies.size()));
    }

    static Replies read(long offset, ByteBuffer value) {
      NewerFormatException.checkVersion("session record", value.get(value.position()), VERSION);
      return new Replies(offset, LengthPrefixedList.copyOf(value));
    }

    /**
     * Checks that the stored lengths and the count of replies match the bytes, and throws
     * otherwise. Damage would otherwise go unnoticed until a client retries.
     */
    void checkSizes() {
      int count = split().size();
      if (count != value.getInt(COUNT_POSITION)) {
        throw new IllegalArgumentException(
            "a session record has %s replies instead of %s"
                .formatted(count, value.getInt(COUNT_POSITION)));
      }
    }

    private List<ByteBuffer> split() {
      return LengthPrefixedList.split(value.duplicate().position(HEADER_BYTES));
    }

    /** Returns the sequence number of the first command whose reply is in this record. */
    long firstSequence() {
      return value.getLong(FIRST_SEQUENCE_POSITION);
    }

    /** Returns the sequence number after that of the last command whose reply is in this record. */
    long nextSequence() {
      return firstSequence() + value.getInt(COUNT_POSITION);
    }
  }

  /**
   * Returns the session with a further record, and without the records whose replies are all
   * acknowledged.
   *
   * @param previous the session so far, or null if this is the session's first record that remains
   *     in the log
   */
  static ReplicatedSession withRecord(
      @Nullable ReplicatedSession previous, long id, Replies added) {
    long acknowledgedBelow = added.value().getLong(ACKNOWLEDGED_POSITION);
    List<Replies> retained = new ArrayList<>(2);
    if (previous != null) {
      for (Replies older : previous.retained) {
        if (older.nextSequence() > acknowledgedBelow) {
          retained.add(older);
        }
      }
    }
    retained.add(added);
    return new ReplicatedSession(
        id, added.value().getLong(SECRET_POSITION), acknowledgedBelow, retained);
  }

  /** Returns the sequence number of the next command that has not run yet. */
  long nextSequence() {
    return retained.get(retained.size() - 1).nextSequence();
  }

  boolean hasReplies() {
    return retained.get(0).firstSequence() < nextSequence();
  }

  /**
   * Returns the offset of the session's oldest retained record. Compaction may remove the session's
   * earlier records.
   */
  long oldestRetainedOffset() {
    return retained.get(0).offset();
  }

  /** Returns the size in bytes of the records that hold replies from this sequence number on. */
  long retainedBytesFrom(long fromSequence) {
    long bytes = 0;
    for (Replies record : retained) {
      if (record.nextSequence() > fromSequence) {
        bytes += record.value().remaining();
      }
    }
    return bytes;
  }

  /**
   * Returns the stored replies for the sequence numbers from {@code firstSequence} to {@code
   * endSequence}, exclusive.
   */
  List<ByteBuffer> storedReplies(long firstSequence, long endSequence) {
    List<ByteBuffer> found = new ArrayList<>();
    for (Replies record : retained) {
      long fromSequence = firstSequence + found.size();
      if (record.firstSequence() <= fromSequence
          && fromSequence < Math.min(endSequence, record.nextSequence())) {
        List<ByteBuffer> stored = record.split();
        found.addAll(
            stored.subList(
                (int) (fromSequence - record.firstSequence()),
                (int) (Math.min(endSequence, record.nextSequence()) - record.firstSequence())));
      }
    }
    return found;
  }
}
