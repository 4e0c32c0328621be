package io.tidemark.cluster.journal;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.record.NewerVersionException;
import io.tidemark.stream.FieldReader;
import io.tidemark.stream.FieldWriter;
import io.tidemark.stream.Head;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A change of one partition of the replicated journal. The leader knows only streams and numbers:
 * it never looks into a value.
 */
public sealed interface JournalCommand {
  /** For a condition that is not checked. */
  long ANY = -2;

  /** The most that a record takes in the log besides its key and its value. */
  int RECORD_BYTES = 160;

  /**
   * Appends all entries to a stream, or none if its head is not the expected one.
   *
   * @param number the expected highest number, or {@link #ANY}
   * @param offset the expected offset of the last record, or {@link #ANY}
   */
  record Append(String key, long number, long offset, List<Entry> entries)
      implements JournalCommand {}

  /**
   * @param number the stream's highest number becomes this one, unless it is higher already
   * @param keepFrom the stream's records below this offset are no longer needed
   */
  record Entry(long number, long keepFrom, ByteBuffer value) {
    public static final long KEEP_ALL = 0;
    public static final long KEEP_NONE = Long.MAX_VALUE;
  }

  /** Removes a stream with its highest number. */
  record Purge(String key) implements JournalCommand {}

  /**
   * Keeps the cleaner below an offset for a reader. The offset of a hold never decreases.
   *
   * @param offset {@link #RELEASE} removes the hold
   */
  record Hold(String reader, long offset) implements JournalCommand {
    public static final long RELEASE = -1;
  }

  /**
   * @param head of the stream after the command; for a hold, its number is the held offset
   */
  record Result(boolean accepted, Head head) {
    public ByteBuffer encode() {
      FieldWriter out = new FieldWriter().number(ErrorCode.NONE.code()).number(accepted ? 1 : 0);
      return ByteBuffer.wrap(out.number(head.number()).number(head.offset()).toArray());
    }

    /** The reply to a command that did not run. */
    public static ByteBuffer failure(ErrorCode error, String reason) {
      return ByteBuffer.wrap(new FieldWriter().number(error.code()).text(reason).toArray());
    }

    /**
     * @throws JournalException for a {@link #failure}
     */
    public static Result decode(ByteBuffer bytes) {
      FieldReader in = new FieldReader(bytes);
      ErrorCode error = ErrorCode.of((short) in.number());
      if (error != ErrorCode.NONE) {
        throw new JournalException(error, in.text());
      }
      return new Result(in.number() == 1, new Head(in.number(), in.number()));
    }
  }

  default ByteBuffer encode() {
    FieldWriter out = new FieldWriter();
    if (this instanceof Append it) {
      out.number(1).text(it.key()).number(it.number()).number(it.offset());
      out.list(
          it.entries(), (to, e) -> to.number(e.number()).number(e.keepFrom()).bytes(e.value()));
    } else if (this instanceof Purge it) {
      out.number(2).text(it.key());
    } else if (this instanceof Hold it) {
      out.number(3).text(it.reader()).number(it.offset());
    } else {
      throw new IllegalArgumentException("unknown command " + this);
    }
    return out.toBuffer();
  }

  /**
   * @throws IllegalArgumentException when the bytes are no command
   */
  static JournalCommand decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    int kind = (int) in.number();
    return switch (kind) {
      case 1 ->
          new Append(
              in.text(),
              in.number(),
              in.number(),
              in.list(it -> new Entry(it.number(), it.number(), it.bytes())));
      case 2 -> new Purge(in.text());
      case 3 -> new Hold(in.text(), in.number());
      default -> throw NewerVersionException.ofKind("journal command", kind);
    };
  }
}
