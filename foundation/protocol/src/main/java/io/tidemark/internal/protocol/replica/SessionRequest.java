package io.tidemark.internal.protocol.replica;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import java.nio.ByteBuffer;

/**
 * The requests to the state machines, or the replicated journal, of one partition. The replica
 * passes them to its standby, the actor that keeps this state up to date from the log.
 *
 * <p>A client sends {@link OpenSession}, and then {@link RunCommands}. It gives each command a
 * sequence number, so that the leader can recognize a retry and does not run the command twice (M5,
 * M8). {@link RunQueries} and {@link WatchQuery} need no session. Only nodes may send the remaining
 * requests.
 */
public sealed interface SessionRequest extends ForwardedRequest<SessionResponse> {

  /** A session ends after this time without a request (M7). */
  long SESSION_TIMEOUT_NANOS = SECONDS.toNanos(60);

  /** An idle client acknowledges replies up to this size only when it next renews its session. */
  int IDLE_REPLY_BYTES = 16 << 10;

  /** The time after which a replica responds to a watch even if nothing has changed. */
  long WATCH_TIMEOUT_NANOS = SECONDS.toNanos(3);

  /** The number of watches on one partition at which a client or a replica rejects new ones. */
  int MAX_WATCHES = 20_000;

  String TOO_MANY_WATCHES =
      "its partition already has %s watches on one node. Share watches, or use more partitions"
          .formatted(MAX_WATCHES);

  /**
   * Asks the leader for a new session. The response is {@link SessionResponse.Opened}.
   *
   * @param secret a value that the client chooses, so that no other client can use the session
   */
  record OpenSession(PartitionId partition, long secret) implements SessionRequest {
    @Override
    public RequiredPermission requiredPermission(String topic) {
      return permissionToWrite(topic);
    }
  }

  /**
   * Carries a batch of commands to the leader. An empty batch keeps the session alive.
   *
   * @param secret the value with which the session was opened
   * @param firstSequence the sequence number of the first command in this batch, counted from 0
   * @param acknowledgedBelow the sequence number below which the client no longer needs replies
   * @param timesLeft for each command, the time within which the leader must start it. After that,
   *     the leader skips the command, because the reply would come too late
   * @param payload the encoded commands, each preceded by its length
   */
  record RunCommands(
      PartitionId partition,
      long session,
      long secret,
      long firstSequence,
      long acknowledgedBelow,
      CommandTimeouts timesLeft,
      ByteBuffer payload)
      implements SessionRequest {
    @Override
    public RunCommands minusElapsed(long elapsedNanos) {
      return new RunCommands(
          partition,
          session,
          secret,
          firstSequence,
          acknowledgedBelow,
          timesLeft.minusElapsed(elapsedNanos),
          payload);
    }

    @Override
    public RunCommands withPayload(ByteBuffer newPayload) {
      return new RunCommands(
          partition, session, secret, firstSequence, acknowledgedBelow, timesLeft, newPayload);
    }

    @Override
    public RequiredPermission requiredPermission(String topic) {
      return permissionToWrite(topic);
    }
  }

  /**
   * Carries a batch of queries to any replica.
   *
   * @param linearizable whether the replies must reflect all commands that have completed
   * @param minOffset the offset up to which the replica must have applied the log before it
   *     responds
   * @param payload the encoded queries, each preceded by its length
   */
  record RunQueries(PartitionId partition, boolean linearizable, long minOffset, ByteBuffer payload)
      implements SessionRequest {
    @Override
    public RunQueries withPayload(ByteBuffer newPayload) {
      return new RunQueries(partition, linearizable, minOffset, newPayload);
    }

    @Override
    public RequiredPermission requiredPermission(String topic) {
      return RequiredPermission.topic(Operation.READ, topic);
    }
  }

  /**
   * Carries one linearizable query, whose reply waits for a change.
   *
   * @param fromOffset the lowest offset of a change that ends the wait. A new watch has 0, and gets
   *     the current state at once
   * @param payload the encoded query
   */
  record WatchQuery(PartitionId partition, long fromOffset, ByteBuffer payload)
      implements SessionRequest {
    @Override
    public WatchQuery withPayload(ByteBuffer newPayload) {
      return new WatchQuery(partition, fromOffset, newPayload);
    }

    @Override
    public RequiredPermission requiredPermission(String topic) {
      return RequiredPermission.topic(Operation.READ, topic);
    }
  }

  /**
   * Queries the standby of another replica, for example whether its code could lead (M15).
   *
   * @param minOffset the offset up to which that replica must have applied the log before it
   *     responds
   * @param payload the encoded query
   */
  record QueryPeer(PartitionId partition, long minOffset, ByteBuffer payload)
      implements SessionRequest {
    @Override
    public QueryPeer withPayload(ByteBuffer newPayload) {
      return new QueryPeer(partition, minOffset, newPayload);
    }
  }

  /**
   * Reports a follower's version of the state machine type, as declared with {@code withVersion},
   * so that the leader knows which replicas already run the new code during a rolling deployment
   * (M17).
   */
  record ReportVersion(PartitionId partition, int brokerId, int version)
      implements SessionRequest {}

  /** Returns the encoded commands or queries, which are sent without being copied. */
  default ByteBuffer payload() {
    return LengthPrefixedList.EMPTY;
  }

  /** Returns a copy with another payload, or this request if its type has none. */
  default SessionRequest withPayload(ByteBuffer newPayload) {
    return this;
  }

  /** Returns this request with its timeouts, if any, shortened by the time that it has waited. */
  default SessionRequest minusElapsed(long elapsedNanos) {
    return this;
  }

  @Override
  default int leaderEpoch() {
    return -1;
  }

  private static RequiredPermission permissionToWrite(String topic) {
    // Writing to a journal needs a node's permission, because an event names the serializer and
    // the class that the nodes use to read it.
    return TopicName.isJournalTopic(topic)
        ? RequiredPermission.CLUSTER_ACTION
        : RequiredPermission.topic(Operation.WRITE, topic);
  }

  @Override
  default SessionResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return SessionResponse.failed(error, reason);
  }
}
