package io.tidemark.internal.standby;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The stored replies of one client's session with a partition of a state machine type or the
 * replicated journal. They let any leader respond to a retried command without running it again (rules
 * M5 and M7 in docs/internals/protocol.md). This class is immutable.
 *
 * <p>Commands carry consecutive sequence numbers. Their replies are written to the partition's log
 * together with the commands' own records, and are kept until the client acknowledges them or the
 * session expires.
 *
 * @param id the session's ID, which is the log offset of the record that opened the session
 * @param secret a number that the client chose when it opened the session. Its requests must repeat
 *     the number, so that another client cannot use the session by naming its ID
 * @param acknowledged the sequence number below which the client needs no more replies. A command
 *     with a lower sequence number is no longer executed
 * @param kept the log records with the replies that are still retained, oldest first. It always
 *     includes the session's latest record
 */
record ReplicatedSession(long id, long secret, long acknowledged, List<Replies> kept) {
  private static final byte VERSION = 1;
  private static final int SECRET_AT = 1;
  private static final int ACKNOWLEDGED_AT = SECRET_AT + Long.BYTES;
  private static final int FIRST_AT = ACKNOWLEDGED_AT + Long.BYTES;
  private static final int COUNT_AT = FIRST_AT + Long.BYTES;
  private static final int HEADER_BYTES = COUNT_AT + Integer.BYTES;

  /**
   * A log record with the replies to consecutive commands. They stay serialized until they are
   * needed.
   */
  record Replies(long offset, ByteBuffer value) {
    static Replies of(
        long offset, long secret, long acknowledged, long first, List<ByteBuffer> replies) {
      ByteBuffer value = LengthPrefixedList.joinAfter(HEADER_BYTES, replies);
      value.put(0, VERSION).putLong(SECRET_AT, secret).putLong(ACKNOWLEDGED_AT, acknowledged);
      return new Replies(offset, value.putLong(FIRST_AT, first).putInt(COUNT_AT, replies.size()));
    }

    static Replies read(long offset, ByteBuffer value) {
      NewerFormatException.check("session record", value.get(value.position()), VERSION);
      return new Replies(offset, LengthPrefixedList.copyOf(value));
    }

    /** Checks that the stored lengths and the count of replies match the bytes, and throws otherwise. Damage would otherwise go unnoticed until a client retries. */
    void checkSizes() {
      int count = all().size();
      if (count != value.getInt(COUNT_AT)) {
        throw new IllegalArgumentException(
            "a session record has %s replies instead of %s"
                .formatted(count, value.getInt(COUNT_AT)));
      }
    }

    private List<ByteBuffer> all() {
      return LengthPrefixedList.split(value.duplicate().position(HEADER_BYTES));
    }

    /** Returns the sequence number of the first command whose reply is in this record. */
    long first() {
      return value.getLong(FIRST_AT);
    }

    /** Returns the sequence number after that of the last command whose reply is in this record. */
    long next() {
      return first() + value.getInt(COUNT_AT);
    }
  }

  /**
   * Returns the session with a further record, and without the records whose replies are all
   * acknowledged.
   *
   * @param before the session so far, or null if this is the session's first record that remains in the log
   */
  static ReplicatedSession after(@Nullable ReplicatedSession before, long id, Replies added) {
    long acknowledged = added.value().getLong(ACKNOWLEDGED_AT);
    List<Replies> kept = new ArrayList<>(2);
    if (before != null) { for (Replies older : before.kept) { if (older.next() > acknowledged) { kept.add(older); } } }
    kept.add(added);
    return new ReplicatedSession(id, added.value().getLong(SECRET_AT), acknowledged, kept);
  }

  /** Returns the sequence number of the next command that has not run yet. */
  long next() {
    return kept.get(kept.size() - 1).next();
  }

  boolean hasReplies() {
    return kept.get(0).first() < next();
  }

  /** Returns the offset of the session's oldest retained record. Compaction may remove the session's earlier records. */
  long keepFrom() {
    return kept.get(0).offset();
  }

  /** Returns the size in bytes of the records that hold replies from this sequence number on. */
  long bytesFrom(long number) {
    long bytes = 0;
    for (Replies each : kept) {
      if (each.next() > number) { bytes += each.value().remaining(); }
    }
    return bytes;
  }

  /**
   * Returns the stored replies for the sequence numbers from {@code first} to {@code end},
   * exclusive.
   */
  List<ByteBuffer> replies(long first, long end) {
    List<ByteBuffer> found = new ArrayList<>();
    for (Replies each : kept) {
      long from = first + found.size();
      if (each.first() <= from && from < Math.min(end, each.next())) {
        List<ByteBuffer> all = each.all();
        found.addAll(
            all.subList(
                (int) (from - each.first()), (int) (Math.min(end, each.next()) - each.first())));
      }
    }
    return found;
  }
}
