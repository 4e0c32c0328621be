package io.tidemark.common;

import com.fasterxml.jackson.annotation.JsonCreator;
import java.util.HashMap;
import java.util.Map;

/**
 * The reason why a request failed, as returned by {@link TidemarkException#error()}. Base decisions
 * on this code rather than on an exception's message, whose wording may change.
 *
 * <p>Codes below 1000 have the names and numbers of Kafka's errors, and the others are specific to
 * Tidemark. Each exception of the API lists the codes to expect from it.
 *
 * <p>A code describes the last attempt. Because clients retry, an earlier attempt whose response
 * was lost may have taken effect even if the last attempt was rejected. {@code
 * ProducerException.mayBeWritten()} and {@code MachineException.isOutcomeUnknown()} take all
 * attempts into account.
 */
public enum ErrorCode {

  /**
   * The request failed unexpectedly, or a newer release responded with a code that this client does
   * not know. The operation may have taken effect. Look for the cause in the logs of the client and
   * the nodes.
   */
  UNKNOWN_SERVER_ERROR(-1, false),

  /** The request succeeded. */
  NONE(0, false),

  /**
   * The partition does not have the requested offset, for example because retention has deleted it
   * or an unclean election has replaced it. Nothing was changed. Look up the earliest and latest
   * offsets, and continue within that range.
   */
  OFFSET_OUT_OF_RANGE(1, false),

  /**
   * A record batch has a wrong checksum or format, or a stored journal entry is incomplete. A batch
   * that is rejected with this code is not written. If a read fails, check the logs with {@code
   * tidemark log verify}.
   */
  CORRUPT_MESSAGE(2, false),

  /**
   * The topic or partition does not exist, or the broker has not learned of it yet. The request was
   * rejected. Check the name, create the topic, or retry if it was just created.
   */
  UNKNOWN_TOPIC_OR_PARTITION(3, true),

  /**
   * The partition has no leader at the moment, so the request was not served. Retry after the
   * election. If the error persists, start the nodes that hold the partition's replicas.
   */
  LEADER_NOT_AVAILABLE(5, true),

  /**
   * The replica that received the request is not the partition's leader, or has just lost the
   * leadership. A write that was waiting may still be committed. Clients look up the new leader and
   * retry.
   */
  NOT_LEADER_OR_FOLLOWER(6, true),

  /**
   * No result arrived within the time limit. The operation may have taken effect, or may still do
   * so. Check {@code tidemark status}, and retry if the operation is safe to repeat.
   */
  REQUEST_TIMED_OUT(7, true),

  /**
   * No broker can be reached, or the broker has just started and has no metadata yet. A request
   * that was already sent may have taken effect. Check the addresses, and retry if the operation is
   * safe to repeat.
   */
  BROKER_NOT_AVAILABLE(8, true),

  /**
   * A record, batch, command or stored value exceeds a size limit, and was not written. Make it
   * smaller, or raise the limit that the message names.
   */
  MESSAGE_TOO_LARGE(10, false),

  /**
   * A group coordinator, a transaction coordinator or a replica of state machines or of the journal
   * is still loading its state. The request was not served. Retry after a short delay.
   */
  COORDINATOR_LOAD_IN_PROGRESS(14, true),

  /**
   * The broker is not, or is no longer, responsible for the group, transaction or replicated state.
   * A change that was in progress may still be committed. Clients look up the responsible broker
   * and retry.
   */
  NOT_COORDINATOR(16, true),

  /**
   * The topic name is not valid, or the operation is not allowed on an internal topic. Nothing was
   * changed. Use another name.
   */
  INVALID_TOPIC_EXCEPTION(17, false),

  /**
   * Fewer replicas are in sync than {@code min-insync-replicas} requires for {@code acks = all}.
   * This attempt wrote nothing. Bring the missing replicas back; producers retry meanwhile.
   */
  NOT_ENOUGH_REPLICAS(19, true),

  /**
   * The group has rebalanced since the member sent its request, so the request was rejected. The
   * consumer rejoins the group, and uncommitted records are delivered again.
   */
  ILLEGAL_GENERATION(22, false),

  /**
   * A consumer could not join, because it shares no protocol or assignor with the group's members.
   * Configure all members alike, or use another group.
   */
  INCONSISTENT_GROUP_PROTOCOL(23, false),

  /**
   * The group ID is not valid, so the request was rejected. Choose an ID that follows the rule in
   * the message.
   */
  INVALID_GROUP_ID(24, false),

  /**
   * The group does not know the member, usually because its session has expired. The request was
   * rejected, and the consumer rejoins the group.
   */
  UNKNOWN_MEMBER_ID(25, false),

  /**
   * A Kafka consumer could not join, because its {@code session.timeout.ms} is outside the allowed
   * range. Correct that setting.
   */
  INVALID_SESSION_TIMEOUT(26, false),

  /**
   * The group is reassigning its partitions, so the request was rejected. The Kafka consumer
   * rejoins the group.
   */
  REBALANCE_IN_PROGRESS(27, false),

  /**
   * The group's offsets and their metadata would exceed the size limit. Nothing was committed.
   * Commit less metadata, or spread the partitions over several groups.
   */
  INVALID_COMMIT_OFFSET_SIZE(28, false),

  /**
   * The caller lacks permission for this operation on the topic. The request was rejected. Add an
   * ACL for the topic.
   */
  TOPIC_AUTHORIZATION_FAILED(29, false),

  /**
   * The caller lacks permission for this operation on the consumer group. The request was rejected.
   * Add an ACL for the group.
   */
  GROUP_AUTHORIZATION_FAILED(30, false),

  /**
   * The caller lacks permission for this operation on the cluster. The request was rejected. Add an
   * ACL for the cluster, or use a super user.
   */
  CLUSTER_AUTHORIZATION_FAILED(31, false),

  /**
   * A record's timestamp differs from the leader's clock by more than the topic allows. The batch
   * was not written. Check the producer's clock, {@code message-timestamp-after-max} and {@code
   * message-timestamp-before-max}.
   */
  INVALID_TIMESTAMP(32, false),

  /**
   * The version of a node or client, or the cluster's feature level, does not support the request.
   * Nothing was changed. The message says whether to upgrade or to raise the feature level.
   */
  UNSUPPORTED_VERSION(35, false),

  /**
   * A topic with this name already exists, and was left unchanged. Use that topic, or choose
   * another name.
   */
  TOPIC_ALREADY_EXISTS(36, false),

  /**
   * The topic cannot have the requested number of partitions, or has a different number than the
   * application expects. Nothing was changed. Correct the number.
   */
  INVALID_PARTITIONS(37, false),

  /**
   * The replication factor is not valid, or exceeds the number of brokers. No partition was
   * created. Lower the factor, or start more nodes.
   */
  INVALID_REPLICATION_FACTOR(38, false),

  /**
   * The requested replicas are not usable brokers, or the change would remove every replica that
   * has all records. Nothing was changed. Choose other brokers, or wait until more replicas are in
   * sync.
   */
  INVALID_REPLICA_ASSIGNMENT(39, false),

  /**
   * A setting is unknown, has an invalid value or does not allow the operation. The request was
   * rejected. Correct the setting that the message names.
   */
  INVALID_CONFIG(40, false),

  /**
   * The node is not the active controller. If it has just lost that role, a change that was in
   * progress may still be committed. The request is retried with the new controller.
   */
  NOT_CONTROLLER(41, true),

  /**
   * The request has an invalid argument, exceeds a fixed limit or is not allowed in the current
   * state. It was rejected, and the message says what to change. A caller that waits for a restore
   * also receives this code if the restore is cancelled.
   */
  INVALID_REQUEST(42, false),

  /**
   * The sequence number of a producer's batch or of an entity's write does not follow the last
   * stored sequence number. This attempt wrote nothing. An entity must recover again, because
   * another instance has written or the entity was purged. For a producer, check {@code
   * mayBeWritten()} before you resend the record.
   */
  OUT_OF_ORDER_SEQUENCE_NUMBER(45, false),

  /**
   * The request carries an outdated producer epoch, because its transaction has ended or a newer
   * instance has replaced the producer. This attempt wrote nothing. Abort the transaction, and
   * close the producer if it was replaced.
   */
  INVALID_PRODUCER_EPOCH(47, false),

  /**
   * The request is not allowed in the transaction's current state, for example a commit without an
   * open transaction. It was rejected. Abort any open transaction, and begin a new one.
   */
  INVALID_TXN_STATE(48, false),

  /**
   * The coordinator does not associate this producer ID with the transactional ID, usually because
   * the transactional ID has expired. The request was rejected. The producer must be initialized
   * again.
   */
  INVALID_PRODUCER_ID_MAPPING(49, false),

  /**
   * The transaction timeout is outside the allowed range, so the producer was not initialized.
   * Correct {@code transaction-timeout}.
   */
  INVALID_TRANSACTION_TIMEOUT(50, false),

  /**
   * The producer's previous transaction is still being completed, so the request cannot be served
   * yet. The producer retries automatically.
   */
  CONCURRENT_TRANSACTIONS(51, true),

  /**
   * Between nodes: a transaction marker came from a coordinator that has been replaced. The marker
   * was not written, and the new coordinator completes the transaction.
   */
  TRANSACTION_COORDINATOR_FENCED(52, false),

  /**
   * The caller lacks permission to use the transactional ID. The request was rejected. Add an ACL
   * for the transactional ID.
   */
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED(53, false),

  /**
   * A newer producer with the same transactional ID has replaced this producer, or a Kafka
   * producer's transaction has timed out. The request was rejected, as all later requests will be.
   * Close the producer.
   */
  PRODUCER_FENCED(90, false),

  /**
   * The coordinator does not know the transactional ID, which was never used or has expired.
   * Nothing was changed. Check the ID.
   */
  TRANSACTIONAL_ID_NOT_FOUND(105, false),

  /**
   * The transaction can no longer be committed, for example because it has timed out. None of its
   * records becomes visible to {@code read_committed} consumers. Repeat the work in a new
   * transaction.
   */
  TRANSACTION_ABORTABLE(120, false),

  /**
   * A node's disk or the object store has failed, or holds damaged data. A backup, restore or
   * compaction may be partly done. Repair the storage that the message or {@code tidemark status}
   * names, and repeat the operation.
   */
  KAFKA_STORAGE_ERROR(56, false),

  /**
   * The operation needs a group without members. Nothing was changed. Stop the group's consumers
   * first.
   */
  NON_EMPTY_GROUP(68, false),

  /**
   * The group has neither members nor committed offsets. Nothing was changed. Check the group ID.
   */
  GROUP_ID_NOT_FOUND(69, false),

  /**
   * The request carries an older leader epoch than the receiver knows, and was rejected. The sender
   * refreshes its metadata and retries.
   */
  FENCED_LEADER_EPOCH(74, true),

  /**
   * The request carries a newer leader epoch than the receiver knows, and was rejected. The sender
   * retries, because the receiver will soon learn of that epoch.
   */
  UNKNOWN_LEADER_EPOCH(75, true),

  /**
   * Between nodes: the request came from a broker process other than the registered one, and was
   * rejected. The broker must register again.
   */
  STALE_BROKER_EPOCH(77, false),

  /**
   * The replica cannot serve the read yet, usually because a new leader has not established its
   * high watermark or confirmed its leadership. Nothing was changed. Retry after a short delay.
   */
  OFFSET_NOT_AVAILABLE(78, true),

  /**
   * The partition's first replica is not in sync, so the leader was not changed. Repeat the
   * election when that replica has caught up.
   */
  PREFERRED_LEADER_NOT_AVAILABLE(80, false),

  /**
   * The group, its coordinator or the caller has reached a limit on groups, members or partitions.
   * The request was rejected. Remove unused groups or members, or split the group.
   */
  GROUP_MAX_SIZE_REACHED(81, false),

  /**
   * Another process has taken over this {@code group.instance.id} or broker ID. The request was
   * rejected. Stop this process, and give each process a unique ID.
   */
  FENCED_INSTANCE_ID(82, false),

  /**
   * No replica of the partition is running, so no leader was elected. Start a node that holds a
   * replica.
   */
  ELIGIBLE_LEADERS_NOT_AVAILABLE(83, false),

  /**
   * The partition has no reassignment to cancel, perhaps because it has just completed. Nothing was
   * changed. Describe the topic to see the current replicas.
   */
  NO_REASSIGNMENT_IN_PROGRESS(85, false),

  /**
   * The group's offsets for a topic were not deleted, because members still subscribe to the topic.
   * Stop those consumers first.
   */
  GROUP_SUBSCRIBED_TO_TOPIC(86, false),

  /**
   * The batch is intact but its content is not allowed, for example a record without a key in a
   * compacted topic. None of the batch was written. Correct the record, and send the batch's
   * records again.
   */
  INVALID_RECORD(87, false),

  /**
   * Between nodes: an election message names a directory ID or voter set that does not match the
   * receiver's, for example after a disk was replaced. The message was rejected. If this persists,
   * check the voters with {@code tidemark status}. A controller that lists only itself as a voter
   * also rejects new nodes with this error.
   */
  INCONSISTENT_VOTER_SET(94, false),

  /**
   * Between nodes: a request to the controller, such as a change of the in-sync replicas, was based
   * on outdated metadata. It was rejected, and the sender decides again with current metadata.
   */
  INVALID_UPDATE_VERSION(95, false),

  /**
   * A snapshot that an entity's recovery, a query or a controller replica needs has been replaced,
   * deleted or could not be loaded. Nothing was changed. Start the recovery or query again; a
   * controller replica does so automatically.
   */
  SNAPSHOT_NOT_FOUND(98, true),

  /**
   * Between nodes: a replica asked for a position outside the controller's snapshot. Nothing was
   * changed, and the replica starts the download again.
   */
  POSITION_OUT_OF_RANGE(99, false),

  /**
   * The broker does not know the topic's ID, because the topic is very new, or was deleted and
   * perhaps created again. The request was rejected. If the topic was created again, restart its
   * consumers, because the old offsets no longer apply.
   */
  UNKNOWN_TOPIC_ID(100, true),

  /**
   * A running broker with another storage directory already uses this broker ID. The new node is
   * not registered, and keeps trying. Stop the other node, or choose another ID.
   */
  DUPLICATE_BROKER_REGISTRATION(101, true),

  /**
   * The controller has no registration for this broker. Nothing was changed. Check the broker ID; a
   * running broker registers again automatically.
   */
  BROKER_ID_NOT_REGISTERED(102, false),

  /**
   * The node's storage directory belongs to another cluster, so the node was not registered. Check
   * the directory and {@code tidemark.controller.voters}.
   */
  INCONSISTENT_CLUSTER_ID(104, false),

  /**
   * Between nodes: a leader proposed an in-sync replica that is not eligible, for example because
   * its broker is fenced. The in-sync replicas are unchanged, and the leader tries again later.
   */
  INELIGIBLE_REPLICA(107, false),

  /**
   * A Kafka consumer's heartbeat carries an outdated member epoch (KIP-848), and was rejected. The
   * consumer gives up its partitions and rejoins the group.
   */
  FENCED_MEMBER_EPOCH(110, false),

  /**
   * A Kafka consumer could not join, because another member still uses its {@code
   * group.instance.id} (KIP-848). Stop that member, or choose another ID.
   */
  UNRELEASED_INSTANCE_ID(111, false),

  /**
   * A Kafka consumer could not join, because the coordinator has no assignor of the requested name
   * (KIP-848). Correct {@code group.remote.assignor}.
   */
  UNSUPPORTED_ASSIGNOR(112, false),

  /**
   * A Kafka consumer committed an offset for a partition that it has not owned continuously since
   * the commit's member epoch (KIP-1251). Nothing was committed. The consumer can retry with its
   * current epoch.
   */
  STALE_MEMBER_EPOCH(113, false),

  /**
   * The broker is already a voter with another storage directory. The voters are unchanged. Remove
   * the old voter first.
   */
  DUPLICATE_VOTER(126, false),

  /** The broker to remove is not a voter. The voters are unchanged. Check the broker ID. */
  VOTER_NOT_FOUND(127, false),

  /**
   * Between nodes: the controller's log starts after the fetch offset, or cannot be compared with
   * the follower's log. No records were returned, and the follower fetches the snapshot instead.
   */
  SNAPSHOT_NEEDED(1001, true),

  /**
   * The leader's disk has less free space than {@code tidemark.storage.min-free-space}. This
   * attempt wrote nothing. Delete records or enlarge the disk, and the leader accepts writes again.
   */
  DISK_FULL(1002, true),

  /**
   * The request needs more of {@code tidemark.memory} than the leader has left. Nothing was
   * changed. Raise that setting, add nodes, or delete state that you no longer need.
   */
  MEMORY_FULL(1056, false),

  /**
   * The cluster is being restored from a backup, so the request has not run. Retry when the restore
   * is finished.
   */
  RESTORING(1047, true),

  /**
   * The leader no longer has the client's session, because the client was silent for too long or
   * the cluster was restored. Commands that were in flight may have run, so check their outcome
   * before you repeat them. Later commands use a new session.
   */
  SESSION_EXPIRED(1010, false),

  /**
   * Application code has thrown an exception: a state machine's handler or serializer, an event
   * adapter or a consumer's listener. A command whose handler fails changes nothing, but a command
   * whose reply the caller cannot deserialize has run. Fix the code that the message names.
   */
  HANDLER_FAILED(1011, false),

  /**
   * The leader cannot read or apply a state machine's stored records. The request changed nothing.
   * Deploy code that can read the records; {@code tidemark status} shows the cause.
   */
  MACHINE_UNAVAILABLE(1012, false),

  /**
   * A different command has already run with the same idempotency key. This command has not run.
   * Use a new key for each distinct command.
   */
  IDEMPOTENCY_KEY_REUSED(1020, false),

  /**
   * A buffer or queue is full, because requests arrive faster than they complete. This request has
   * not run, and never will. Apply backpressure, and retry later.
   */
  OVERLOADED(1030, true),

  /**
   * The producer, consumer or client was closed, or its actor system has shut down. A request that
   * was already in flight may have taken effect, whereas later requests are not sent. Continue with
   * a new instance or on another node.
   */
  CLIENT_CLOSED(1003, false),

  /**
   * A record's key or value, or an entity's event, snapshot or state, cannot be serialized or
   * deserialized. A write has stored nothing, and a read leaves the stored bytes intact. Fix or
   * configure the serializer.
   */
  SERIALIZATION_FAILED(1060, false),

  /**
   * The group has no committed offset for a partition, and {@code offset-reset} tells the consumer
   * to fail in that case. Nothing was read from the partition. Commit an offset, or change that
   * setting.
   */
  NO_COMMITTED_OFFSET(1061, false),

  /**
   * Another node changed the same entity's journal entries at the same time. The conflicting write
   * was not stored. Make sure that only one instance of the entity runs, and repeat the operation.
   */
  CONCURRENT_MODIFICATION(1062, false),

  /**
   * An entity's events were deleted or purged while they were being read. The read changed nothing,
   * but its result is incomplete. Start the recovery or query again.
   */
  EVENTS_DELETED(1063, false),

  /**
   * A consumer group or a transaction needs the module {@code tidemark-services}, which the nodes
   * lack. The request had no effect. Add that dependency to the application of each node.
   */
  SERVICES_MISSING(1068, false);

  /** Where Tidemark's own codes begin, far above any code that Kafka is likely to use. */
  static final int FIRST_TIDEMARK_CODE = 1_000;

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
   * Returns the error with this name, for JSON messages. Unknown names from a later release become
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

  /** Returns the number that represents this error on the wire. */
  public short code() {
    return code;
  }

  /** Returns whether the same request may succeed later without manual help. */
  public boolean isRetriable() {
    return retriable;
  }
}
