package io.tidemark.common;

import com.fasterxml.jackson.annotation.JsonCreator;
import java.util.HashMap;
import java.util.Map;

/**
 * Error codes with the names, numbers and meaning of Kafka's {@code Errors}. Codes from {@link
 * #OWN_CODES} on are specific to Tidemark.
 */
public enum ErrorCode {
  /**
   * A bug has failed this request, or the client does not know the error of a later release. See
   * the logs of the nodes.
   */
  UNKNOWN_SERVER_ERROR(-1, false),
  NONE(0, false),
  /** The log does not have this offset, or does not have it in this epoch. */
  OFFSET_OUT_OF_RANGE(1, false),
  CORRUPT_MESSAGE(2, false),
  UNKNOWN_TOPIC_OR_PARTITION(3, true),
  /** The partition currently has no leader. */
  LEADER_NOT_AVAILABLE(5, true),
  /**
   * This replica is not the leader, or no longer. A write that was waiting may still be in the log.
   */
  NOT_LEADER_OR_FOLLOWER(6, true),
  REQUEST_TIMED_OUT(7, true),
  /** The broker has just started and has no metadata yet; ask another broker. */
  BROKER_NOT_AVAILABLE(8, true),
  MESSAGE_TOO_LARGE(10, false),
  /** The group's coordinator is still reading its log. */
  COORDINATOR_LOAD_IN_PROGRESS(14, true),
  /** This broker is not the group's coordinator, or no longer; find the coordinator again. */
  NOT_COORDINATOR(16, true),
  INVALID_TOPIC_EXCEPTION(17, false),
  /** Too few replicas are in sync for acks=all; nothing was written. */
  NOT_ENOUGH_REPLICAS(19, true),
  /** The request has an older generation than the group. */
  ILLEGAL_GENERATION(22, false),
  /** The group's members assign their work in another way than the one that wants to join. */
  INCONSISTENT_GROUP_PROTOCOL(23, false),
  INVALID_GROUP_ID(24, false),
  /** The group does not have this member, or removed it after a session timeout. */
  UNKNOWN_MEMBER_ID(25, false),
  /** The session timeout of a Kafka consumer is outside of the allowed range. */
  INVALID_SESSION_TIMEOUT(26, false),
  /** The member must join its group again. */
  REBALANCE_IN_PROGRESS(27, false),
  /** The offsets of the group and their metadata would be too large. */
  INVALID_COMMIT_OFFSET_SIZE(28, false),
  /** The caller is not authorized. The same applies to the next two codes. */
  TOPIC_AUTHORIZATION_FAILED(29, false),
  GROUP_AUTHORIZATION_FAILED(30, false),
  CLUSTER_AUTHORIZATION_FAILED(31, false),
  /** A record's timestamp is further ahead of the leader's clock than the topic allows. */
  INVALID_TIMESTAMP(32, false),
  /** A node's version or the cluster's feature level is too low or too high for the request. */
  UNSUPPORTED_VERSION(35, false),
  TOPIC_ALREADY_EXISTS(36, false),
  /** The topic cannot have this number of partitions. */
  INVALID_PARTITIONS(37, false),
  /** The replication factor exceeds the number of brokers. */
  INVALID_REPLICATION_FACTOR(38, false),
  /**
   * The requested replicas are not registered brokers, or the assignment would remove every replica
   * that has all records.
   */
  INVALID_REPLICA_ASSIGNMENT(39, false),
  INVALID_CONFIG(40, false),
  /** This node is not the active controller; ask another one. */
  NOT_CONTROLLER(41, true),
  INVALID_REQUEST(42, false),
  /** A batch of an idempotent producer does not follow its previous one. */
  OUT_OF_ORDER_SEQUENCE_NUMBER(45, false),
  /** Another instance of the producer has replaced this one. */
  INVALID_PRODUCER_EPOCH(47, false),
  /** The request does not fit the state of its transaction. */
  INVALID_TXN_STATE(48, false),
  /**
   * The coordinator does not know this producer ID for the transactional id, or has forgotten it.
   */
  INVALID_PRODUCER_ID_MAPPING(49, false),
  INVALID_TRANSACTION_TIMEOUT(50, false),
  /** The previous transaction's markers are still being written. */
  CONCURRENT_TRANSACTIONS(51, true),
  /** A marker comes from a transaction coordinator that was replaced. */
  TRANSACTION_COORDINATOR_FENCED(52, false),
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED(53, false),
  /** Another producer with the same transactional id has replaced this one. */
  PRODUCER_FENCED(90, false),
  TRANSACTIONAL_ID_NOT_FOUND(105, false),
  /** The transaction cannot be committed any more. The producer can start another one. */
  TRANSACTION_ABORTABLE(120, false),
  /** The replica's disk cannot read data that was written to it. */
  KAFKA_STORAGE_ERROR(56, false),
  /** The group has members; stop them first. */
  NON_EMPTY_GROUP(68, false),
  /** The group has neither members nor offsets. */
  GROUP_ID_NOT_FOUND(69, false),
  /** The request has an older leader epoch than this replica. */
  FENCED_LEADER_EPOCH(74, true),
  /** The request has a newer leader epoch than this replica, which will soon receive it. */
  UNKNOWN_LEADER_EPOCH(75, true),
  /** The request comes from another incarnation of the broker than the registered one. */
  STALE_BROKER_EPOCH(77, false),
  /**
   * The leader does not know the latest offset yet. Either its high watermark has not reached its
   * epoch, or some replicas that might have become leader have not confirmed that it still leads.
   */
  OFFSET_NOT_AVAILABLE(78, true),
  /** The partition's first replica is not in sync. */
  PREFERRED_LEADER_NOT_AVAILABLE(80, false),
  /** The group or the coordinator already has the maximum number of members. */
  GROUP_MAX_SIZE_REACHED(81, false),
  /** A newer static member has the same instance ID, or another node keeps this broker ID. */
  FENCED_INSTANCE_ID(82, false),
  /** No replica of the partition runs. */
  ELIGIBLE_LEADERS_NOT_AVAILABLE(83, false),
  /** There is no reassignment to cancel. */
  NO_REASSIGNMENT_IN_PROGRESS(85, false),
  /** Members of the group still read the topic. */
  GROUP_SUBSCRIBED_TO_TOPIC(86, false),
  /** The batch is not damaged, but its content is not allowed. A retry would fail again. */
  INVALID_RECORD(87, false),
  /** The directory ID or the voter set in the request does not match this quorum. */
  INCONSISTENT_VOTER_SET(94, false),
  /** An AlterPartition request has an outdated partition epoch. */
  INVALID_UPDATE_VERSION(95, false),
  /** The leader no longer has this snapshot, but a newer one. */
  SNAPSHOT_NOT_FOUND(98, true),
  POSITION_OUT_OF_RANGE(99, false),
  /** The topic was deleted, and possibly created again with the same name. */
  UNKNOWN_TOPIC_ID(100, true),
  /** A live broker with another directory uses this broker ID. */
  DUPLICATE_BROKER_REGISTRATION(101, true),
  BROKER_ID_NOT_REGISTERED(102, false),
  /** The broker's directory belongs to another cluster. */
  INCONSISTENT_CLUSTER_ID(104, false),
  /** An AlterPartition request contains a replica that cannot be in sync. */
  INELIGIBLE_REPLICA(107, false),
  /** The heartbeat of a Kafka consumer has an outdated epoch; it must join again (KIP-848). */
  FENCED_MEMBER_EPOCH(110, false),
  /** Another Kafka consumer still has this {@code group.instance.id} (KIP-848). */
  UNRELEASED_INSTANCE_ID(111, false),
  /** The coordinator has no assignor of this name (KIP-848). */
  UNSUPPORTED_ASSIGNOR(112, false),
  /** A Kafka consumer has not had a partition ever since the epoch of its commit (KIP-1251). */
  STALE_MEMBER_EPOCH(113, false),
  /** The member is already a voter with another directory. */
  DUPLICATE_VOTER(126, false),
  VOTER_NOT_FOUND(127, false),
  /** The leader's log starts after the fetch offset, or cannot be compared: fetch its snapshot. */
  SNAPSHOT_NEEDED(1001, true),
  /**
   * The leader's disk is nearly full. It rejects records until space is available; nothing was
   * written.
   */
  DISK_FULL(1002, true),
  /** The call needs more of {@code tidemark.memory} than its leader has. It has changed nothing. */
  MEMORY_FULL(1056, false),
  /** The call has not run, because the restore of the cluster is not finished. */
  RESTORING(1047, true),
  /** The leader has ended a client's session after a long silence. It runs no more commands. */
  SESSION_EXPIRED(1010, false),
  /** A handler or a serializer of the application has failed. The call has changed nothing. */
  HANDLER_FAILED(1011, false),
  /** The leader cannot apply or read a machine's records. The call has changed nothing. */
  MACHINE_UNAVAILABLE(1012, false),
  /** A command of another class or content has used the idempotency key. This one has not run. */
  IDEMPOTENCY_KEY_REUSED(1020, false),
  /** Calls arrive faster than they are answered. This one has not run, and never will. */
  OVERLOADED(1030, true),
  /** The producer was closed, for example by a shutdown. Another producer can send the record. */
  CLIENT_CLOSED(1003, false);

  /** Far above any code that Kafka may use in the future. */
  static final int OWN_CODES = 1_000;

  private static final Map<Short, ErrorCode> BY_CODE = new HashMap<>();

  static {
    for (ErrorCode error : values()) {
      BY_CODE.put(error.code, error);
    }
  }

  private final short code;
  private final boolean retriable;

  ErrorCode(int code, boolean retriable) {
    this.code = (short) code;
    this.retriable = retriable;
  }

  /**
   * Reads a name from messages that use names. Unknown names of a later release become
   * UNKNOWN_SERVER_ERROR.
   */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static ErrorCode of(String name) {
    for (ErrorCode error : values()) {
      if (error.name().equals(name)) {
        return error;
      }
    }
    return UNKNOWN_SERVER_ERROR;
  }

  /**
   * Returns the error with this number. Unknown numbers of a later release become
   * UNKNOWN_SERVER_ERROR.
   */
  public static ErrorCode of(short code) {
    return BY_CODE.getOrDefault(code, UNKNOWN_SERVER_ERROR);
  }

  /** The number that messages use. */
  public short code() {
    return code;
  }

  /** Returns whether the same request may succeed later without manual help. */
  public boolean isRetriable() {
    return retriable;
  }
}
