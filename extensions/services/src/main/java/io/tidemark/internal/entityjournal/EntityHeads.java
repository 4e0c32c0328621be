package io.tidemark.internal.entityjournal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.format.FieldReader;
import io.tidemark.internal.format.FieldWriter;
import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The response of a replicated journal's partition leader to a recovering entity that asks where
 * its stored data ends. For each of the entity's events, snapshots and durable state, it contains a
 * <em>head</em>: the highest sequence number and the log offset of the last record. The recovery
 * then reads the records from those offsets, and need not write anything to the log.
 *
 * <p>Invariant: the leader sends this response only while none of the entity's writes is
 * uncommitted, so the heads include every write that the leader has accepted (J8).
 *
 * @param position the log offset below which all records are reflected in the heads
 * @param timeMs the time on the leader's clock for record timestamps, from which the entity's node
 *     computes the deadlines of its later writes
 */
public record EntityHeads(
    StreamHead events, StreamHead snapshots, StreamHead state, long position, long timeMs) {
  /**
   * The prefix of a query for an entity's heads, which the persistence ID follows. No stream's key
   * begins with it.
   */
  public static final String QUERY_PREFIX = "heads/";

  /** Encodes the query that requests an entity's heads from the leader. */
  public static ByteBuffer encodeQuery(String persistenceId) {
    return ByteBuffer.wrap((QUERY_PREFIX + persistenceId).getBytes(UTF_8));
  }

  /**
   * Returns the head of the entity's events, snapshots or durable state, in the form in which a
   * {@link JournalCommand.Recover} command would have returned it.
   */
  public JournalCommand.Result toRecoveryResult(StreamId.Kind kind) {
    StreamHead head =
        switch (kind) {
          case EVENTS -> events;
          case SNAPSHOTS -> snapshots;
          case STATE -> state;
        };
    return new JournalCommand.Result(/* accepted= */ true, head, position, timeMs);
  }

  /**
   * Encodes the rejection that a replica sends instead of the heads, for example if the entity may
   * have an uncommitted write.
   */
  public static ByteBuffer encodeUnavailable() {
    return new FieldWriter().writeVarlong(ErrorCode.OFFSET_NOT_AVAILABLE.code()).toBuffer();
  }

  public ByteBuffer encode() {
    FieldWriter out = new FieldWriter().writeVarlong(ErrorCode.NONE.code());
    List.of(events, snapshots, state)
        .forEach(head -> out.writeVarlong(head.sequenceNr()).writeVarlong(head.offset()));
    return out.writeVarlong(position).writeVarlong(timeMs).toBuffer();
  }

  /**
   * Decodes the leader's response. The result is empty if the query was rejected, in which case the
   * caller sends a {@link JournalCommand.Recover} instead.
   */
  public static Optional<EntityHeads> decode(ByteBuffer response) {
    FieldReader in = new FieldReader(response);
    if (in.readVarlong() != ErrorCode.NONE.code()) {
      return Optional.empty();
    }
    return Optional.of(
        new EntityHeads(
            readHead(in), readHead(in), readHead(in), in.readVarlong(), in.readVarlong()));
  }

  private static StreamHead readHead(FieldReader in) {
    return new StreamHead(in.readVarlong(), in.readVarlong());
  }
}
