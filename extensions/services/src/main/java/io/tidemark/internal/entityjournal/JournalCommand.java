package io.tidemark.internal.entityjournal;

import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A command that a node sends to the leader of one partition of the replicated journal, for example
 * to append an entity's events.
 *
 * <p>Commands refer to <em>streams</em>. A stream is the sequence of records that holds one
 * entity's events, its snapshots or its durable state. To detect a conflicting write, the leader
 * checks the stream's head, that is, its highest sequence number and the offset of its last record.
 * It never deserializes events, so it does not need the application's classes.
 */
public sealed interface JournalCommand {
  /** Disables a check when it is given as the expected sequence number or offset. */
  long ANY = -2;

  /** The maximum overhead of a record in the log, beyond its key and value. */
  int RECORD_OVERHEAD_BYTES = 160;

  /**
   * Appends all entries to a stream, or none if its head is not the expected one.
   *
   * @param number the expected highest sequence number, or {@link #ANY}
   * @param offset the expected offset of the last record, or {@link #ANY}
   * @param since the append fails if the entity was purged at or after this offset; {@link #ANY} if
   *     the writer has no such offset
   */
  record Append(String key, long number, long offset, long since, List<Entry> entries)
      implements JournalCommand {}

  /**
   * One record to append.
   *
   * @param number the stream's new highest sequence number, unless the current one is higher
   * @param keepFrom the offset below which compaction may remove the stream's records
   * @param previous the offset of the record that readers visit after this one when they read
   *     backwards, or {@link #ANY} for the stream's current last record
   */
  record Entry(long number, long keepFrom, long previous, ByteBuffer value) {
    /** The value of {@code keepFrom} that preserves all earlier records of the stream. */
    public static final long KEEP_ALL = 0;

    /**
     * The value of {@code keepFrom} that lets compaction remove all earlier records of the stream.
     */
    public static final long KEEP_NONE = Long.MAX_VALUE;

    public Entry(long number, long keepFrom, ByteBuffer value) {
      this(number, keepFrom, ANY, value);
    }
  }

  /**
   * Erases all streams of an entity, so that its sequence numbers restart.
   *
   * @param stateTag the tag of the entity's durable state, so that queries by this tag report the
   *     deletion
   */
  record Purge(String persistenceId, String stateTag) implements JournalCommand {}

  /**
   * Reads a stream's head for a recovering entity. It is a command rather than a query so that it
   * is ordered after all writes that the leader has accepted, and so that no write that its session
   * has abandoned can be stored afterwards (J8).
   */
  record Recover(String key) implements JournalCommand {}

  /**
   * A command that must not run once its caller may have given up (J3).
   *
   * @param deadlineMs the time from which the leader rejects the command, on the clock that the
   *     leader uses for record timestamps
   */
  record WithDeadline(long deadlineMs, JournalCommand command) implements JournalCommand {}

  /**
   * The leader's reply to a command.
   *
   * @param head the stream's head after the command
   * @param position the log end offset in the reply to a {@link Recover} or to a command that
   *     missed its deadline, and −1 otherwise
   * @param timeMs the leader's timestamp for new records, valid only if the position is not −1
   */
  record Result(boolean accepted, StreamHead head, long position, long timeMs) {
    private static final int ACCEPTED = 1;
    private static final int HAS_POSITION = 2;
    private static final long ABSENT = -1;

    public Result(boolean accepted, StreamHead head) {
      this(accepted, head, ABSENT, 0);
    }

    public ByteBuffer encode() {
      FieldWriter out = new FieldWriter().writeVarlong(ErrorCode.NONE.code());
      int flags = accepted ? ACCEPTED : 0;
      if (position >= 0) {
        flags |= HAS_POSITION;
      }
      out.writeVarlong(flags).writeVarlong(head.sequenceNr()).writeVarlong(head.offset());
      if (position >= 0) {
        out.writeVarlong(position).writeVarlong(timeMs);
      }
      return ByteBuffer.wrap(out.toArray());
    }

    /** Encodes the error reply to a command or query that did not run. */
    public static ByteBuffer encodeFailure(ErrorCode error, String reason) {
      return ByteBuffer.wrap(
          new FieldWriter().writeVarlong(error.code()).writeString(reason).toArray());
    }

    /**
     * Decodes the leader's reply.
     *
     * @throws JournalException if the reply is an error that {@link #encodeFailure} has encoded
     */
    public static Result decode(ByteBuffer bytes) {
      FieldReader in = new FieldReader(bytes);
      ErrorCode error = ErrorCode.of((short) in.readVarlong());
      if (error != ErrorCode.NONE) {
        throw new JournalException(error, in.readString());
      }
      long flags = in.readVarlong();
      StreamHead head = new StreamHead(in.readVarlong(), in.readVarlong());
      boolean hasPosition = (flags & HAS_POSITION) != 0;
      long position = hasPosition ? in.readVarlong() : ABSENT;
      long timeMs = hasPosition ? in.readVarlong() : 0;
      return new Result((flags & ACCEPTED) != 0, head, position, timeMs);
    }
  }

  default ByteBuffer encode() {
    FieldWriter out = new FieldWriter();
    write(out);
    return out.toBuffer();
  }

  private void write(FieldWriter out) {
    switch (this) {
      case Append append -> {
        out.writeVarlong(1)
            .writeString(append.key())
            .writeVarlong(append.number())
            .writeVarlong(append.offset())
            .writeVarlong(append.since());
        out.writeList(
            append.entries(),
            (entryOut, entry) ->
                entryOut
                    .writeVarlong(entry.number())
                    .writeVarlong(entry.keepFrom())
                    .writeVarlong(entry.previous())
                    .writeBytes(entry.value()));
      }
      case Purge purge ->
          out.writeVarlong(2).writeString(purge.persistenceId()).writeString(purge.stateTag());
      case Recover recover -> out.writeVarlong(4).writeString(recover.key());
      case WithDeadline withDeadline ->
          withDeadline.command().write(out.writeVarlong(5).writeVarlong(withDeadline.deadlineMs()));
    }
  }

  /**
   * Decodes a command that a node has sent to the leader.
   *
   * @throws IllegalArgumentException if the bytes are not a valid command
   */
  static JournalCommand decode(ByteBuffer bytes) {
    FieldReader in = new FieldReader(bytes);
    int kind = (int) in.readVarlong();
    // Only the outermost command may have a deadline, so malformed bytes cannot nest without limit.
    if (kind == 5) {
      return new WithDeadline(in.readVarlong(), readFields((int) in.readVarlong(), in));
    }
    return readFields(kind, in);
  }

  private static JournalCommand readFields(int kind, FieldReader in) {
    return switch (kind) {
      case 1 ->
          new Append(
              in.readString(),
              in.readVarlong(),
              in.readVarlong(),
              in.readVarlong(),
              in.readList(
                  it ->
                      new Entry(
                          it.readVarlong(), it.readVarlong(), it.readVarlong(), it.readBytes())));
      case 2 -> new Purge(in.readString(), in.readString());
      case 4 -> new Recover(in.readString());
      default -> throw NewerFormatException.unknownKind("journal command", kind);
    };
  }
}
