package io.tidemark.cluster.internal.journal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.stream.FieldReader;
import io.tidemark.internal.stream.FieldWriter;
import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/**
 * The highest sequence number and the last offset of an entity's events, snapshots and durable
 * state, as the partition's leader saw them at one instant. A recovery starts from these heads
 * without writing to the log.
 *
 * <p>Invariant: the leader reports them only while none of the entity's writes is uncommitted, so
 * they include every write that it has accepted (J8).
 *
 * @param position the heads reflect all records below this offset
 * @param timeMs the leader's timestamp for new records, from which the deadlines of writes follow
 */
public record EntityHeads(
    StreamHead events, StreamHead snapshots, StreamHead state, long position, long timeMs) {
  /** The query consists of this prefix and the persistence ID. No stream's key begins with it. */
  public static final String QUERY_PREFIX = "heads/";

  public static ByteBuffer query(String persistenceId) {
    return ByteBuffer.wrap((QUERY_PREFIX + persistenceId).getBytes(UTF_8));
  }

  /** Returns what a {@link JournalCommand.Recover} of this stream would have replied. */
  public JournalCommand.Result recoveryOf(StreamId.Kind kind) {
    StreamHead head =
        switch (kind) {
          case EVENTS -> events;
          case SNAPSHOTS -> snapshots;
          case STATE -> state;
        };
    return new JournalCommand.Result(true, head, position, timeMs);
  }

  /** The reply of a replica that cannot rule out an uncommitted write. */
  public static ByteBuffer unavailable() {
    return new FieldWriter().number(ErrorCode.OFFSET_NOT_AVAILABLE.code()).toBuffer();
  }

  public ByteBuffer encode() {
    FieldWriter out = new FieldWriter().number(ErrorCode.NONE.code());
    List.of(events, snapshots, state)
        .forEach(head -> out.number(head.number()).number(head.offset()));
    return out.number(position).number(timeMs).toBuffer();
  }

  /** Returns empty for any refusal, after which the caller recovers with a command. */
  public static Optional<EntityHeads> decode(ByteBuffer reply) {
    FieldReader in = new FieldReader(reply);
    return in.number() == ErrorCode.NONE.code()
        ? Optional.of(
            new EntityHeads(readHead(in), readHead(in), readHead(in), in.number(), in.number()))
        : Optional.empty();
  }

  private static StreamHead readHead(FieldReader in) {
    return new StreamHead(in.number(), in.number());
  }
}
