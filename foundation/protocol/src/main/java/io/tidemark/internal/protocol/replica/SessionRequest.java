package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;

/**
 * Carries a batch of commands or queries to the state machines, or the replicated journal, of one
 * partition. The replica passes it to its standby, the actor that keeps this state up to date from
 * the log.
 *
 * <p>The request's kind says what it asks for. A client opens a session with {@code OPEN}, and then
 * sends {@code COMMANDS}. It gives each command a sequence number, so that the leader can recognize
 * a retry and does not run the command twice (M5, M8). Queries ({@code READ} and its variants, and
 * {@code WATCH}) need no session. The remaining kinds are sent between replicas. {@code PEER}
 * queries another replica's standby, and {@code DELIVER} carries messages between state machines.
 * With {@code VERSION}, a follower reports its version of the state machine type, as declared with
 * {@code withVersion}, so that the leader knows which replicas already run the new code during a
 * rolling deployment.
 *
 * @param kind what the request asks for, which determines the meaning of the other fields
 * @param session for commands, the session's ID, which is the offset of the record that opened it;
 *     for {@code VERSION}, the sender's broker ID
 * @param secret a value that the client chooses when it opens the session, so that no other client
 *     can use the session
 * @param first the sequence number of the first command in this batch, counted from 0; for {@code
 *     VERSION}, the sender's version
 * @param position for commands, the sequence number below which the client no longer needs replies;
 *     for queries, the offset up to which the replica must have applied the log before it responds
 * @param timesLeft for each command, the time within which the leader must start it. After that,
 *     the leader skips the command, because the reply would come too late
 * @param calls the encoded commands or queries, each preceded by its length
 */
public record SessionRequest(
    PartitionId partition,
    Kind kind,
    long session,
    long secret,
    long first,
    long position,
    CommandTimeouts timesLeft,
    ByteBuffer calls)
    implements ForwardedRequest<SessionResponse> {

  /** A session ends after this time without a request (M7). */
  public static final long SESSION_TIMEOUT_NANOS = 60_000_000_000L;

  /** An idle client acknowledges replies up to this size only when it next renews its session. */
  public static final int IDLE_REPLY_BYTES = 16 << 10;

  /** A watch without a change is answered after this time. */
  public static final long WATCH_NANOS = 3_000_000_000L;

  /** The number of watches on one partition at which a client or a replica refuses new ones. */
  public static final int MAX_WATCHES = 20_000;

  public static final String TOO_MANY_WATCHES =
      "its partition already has %s watches on one node. Share watches, or use more partitions"
          .formatted(MAX_WATCHES);

  /** The purpose of a request, which determines what its {@code calls} contain. */
  public enum Kind {
    /** Opens a session. The request carries no commands. */
    OPEN('o'),
    /** Commands for the leader. A request without any keeps the session alive. */
    COMMANDS('c'),
    /** Linearizable queries. */
    READ('r'),
    /** Linearizable queries that the client sends to the leader, even if it has a local replica. */
    READ_LEADER('q'),
    /**
     * Queries that accept stale data. The replica answers once it has applied the log up to the
     * request's position.
     */
    READ_LOCAL('l'),
    /** One linearizable query, whose answer waits for a change at or above the position. */
    WATCH('w'),
    /** A follower reports its version of the state machine type to the leader (M17). */
    VERSION('v'),
    /** A query from another replica's standby, answered once {@code position} is applied (M15). */
    PEER('p'),
    /**
     * Delivers messages from another partition's state machines to this partition's leader (E2).
     */
    DELIVER('d');

    private final byte code;

    Kind(char code) {
      this.code = (byte) code;
    }

    public byte code() {
      return code;
    }

    /** Returns whether these queries see all earlier commands, and wait for no further change. */
    public boolean isLinearizableRead() {
      return this == READ || this == READ_LEADER;
    }

    public static Kind of(byte code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw NewerFormatException.ofKind("session request", code);
    }
  }

  /** Creates a request whose commands have no timeouts. */
  public SessionRequest(
      PartitionId partition,
      Kind kind,
      long session,
      long secret,
      long first,
      long position,
      ByteBuffer calls) {
    this(partition, kind, session, secret, first, position, CommandTimeouts.UNLIMITED, calls);
  }

  /**
   * Returns a copy whose commands' timeouts are shorter by the nanoseconds that the request has
   * waited.
   */
  public SessionRequest after(long nanos) {
    return new SessionRequest(
        partition, kind, session, secret, first, position, timesLeft.after(nanos), calls);
  }

  public SessionRequest withCalls(ByteBuffer others) {
    return new SessionRequest(partition, kind, session, secret, first, position, timesLeft, others);
  }

  @Override
  public int leaderEpoch() {
    return -1;
  }

  @Override
  public RequiredPermission access(String topic) {
    return switch (kind) {
      // Writing to a journal needs a node's permission, because an event names the serializer and
      // the class that the nodes use to read it.
      case OPEN, COMMANDS ->
          TopicName.isOfJournal(topic)
              ? RequiredPermission.CLUSTER_ACTION
              : RequiredPermission.topic(Operation.WRITE, topic);
      case READ, READ_LEADER, READ_LOCAL, WATCH -> RequiredPermission.topic(Operation.READ, topic);
      case VERSION, PEER, DELIVER -> RequiredPermission.CLUSTER_ACTION;
    };
  }

  @Override
  public SessionResponse refused(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return SessionResponse.failed(error, reason);
  }
}
