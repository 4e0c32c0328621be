package io.tidemark.internal.protocol.group;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.common.Acl;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.CollisionSafeMaps;
import io.tidemark.internal.protocol.MayBeNull;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.codec.OptionalField;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The requests to a consumer group's coordinator. They come from Tidemark's own consumers, from
 * Kafka's consumers with either the classic protocol or that of KIP-848, from admin clients, and
 * from transactions that commit offsets.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = GroupRequest.Heartbeat.class, name = "heartbeat"),
  @JsonSubTypes.Type(value = GroupRequest.ListGroups.class, name = "list-groups"),
  @JsonSubTypes.Type(
      value = GroupRequest.CommitInTransaction.class,
      name = "commit-in-transaction"),
  @JsonSubTypes.Type(value = GroupRequest.WriteMarker.class, name = "write-marker"),
  @JsonSubTypes.Type(value = GroupRequest.DescribeProducers.class, name = "describe-producers"),
  @JsonSubTypes.Type(value = GroupRequest.Leave.class, name = "leave"),
  @JsonSubTypes.Type(value = GroupRequest.JoinGroup.class, name = "join-group"),
  @JsonSubTypes.Type(value = GroupRequest.SyncGroup.class, name = "sync-group"),
  @JsonSubTypes.Type(value = GroupRequest.ClassicHeartbeat.class, name = "classic-heartbeat"),
  @JsonSubTypes.Type(value = GroupRequest.ReserveMemberId.class, name = "reserve-member-id"),
  @JsonSubTypes.Type(value = GroupRequest.RemoveMember.class, name = "remove-member"),
  @JsonSubTypes.Type(value = GroupRequest.ConsumerHeartbeat.class, name = "consumer-heartbeat"),
  @JsonSubTypes.Type(value = GroupRequest.PatternMatched.class, name = "pattern-matched"),
  @JsonSubTypes.Type(value = GroupRequest.DescribeGroup.class, name = "describe-group"),
  @JsonSubTypes.Type(value = GroupRequest.DeleteGroup.class, name = "delete-group"),
  @JsonSubTypes.Type(value = GroupRequest.DeleteOffsets.class, name = "delete-offsets"),
  @JsonSubTypes.Type(value = GroupRequest.CommitOffsets.class, name = "commit-offsets"),
  @JsonSubTypes.Type(value = GroupRequest.FetchOffsets.class, name = "fetch-offsets")
})
public sealed interface GroupRequest extends Request<GroupResponse> {

  String groupId();

  /** Returns the ticket of an administrative change, or null if the request has none. */
  default @Nullable GroupChangeTicket ticket() {
    return null;
  }

  /** Returns the permission that the sender of this request needs. */
  default RequiredPermission requiredPermission() {
    return RequiredPermission.group(Acl.Operation.READ, groupId());
  }

  @Override
  default GroupResponse errorResponse(ErrorCode error, String reason) {
    return new GroupResponse.Failed(error, reason);
  }

  /**
   * A request with which an operator changes a group. Its ticket keeps a late copy from undoing
   * what has happened since. The ticket is a field, so that a node that knows no tickets still
   * carries the change out.
   */
  sealed interface Change extends GroupRequest {
    Change withTicket(GroupChangeTicket newTicket);
  }

  /**
   * A member's heartbeat. With it, a member also joins the group, reports what it reads, and
   * receives its assignment (after KIP-848).
   *
   * @param memberId chosen by the member, and new after each restart
   * @param generation the generation that the member knows; {@link #JOIN} to join
   * @param version the assignment's version that the member applies; 0 for none
   * @param held the partitions that the member still reads, including those that it is revoking; it
   *     has revoked all others of this version's assignment
   * @param topics the topics that the member wants to read
   * @param sessionTimeoutMs the member counts as dead after this time without a heartbeat
   * @param maxWaitMs how long the coordinator may hold its response back while the member's
   *     assignment does not change. A coordinator that does not know this field responds at once
   */
  record Heartbeat(
      String groupId,
      String memberId,
      int generation,
      long version,
      List<PartitionId> held,
      List<String> topics,
      int sessionTimeoutMs,
      @OptionalField
          @JsonInclude(Include.NON_DEFAULT)
          @SinceFeatureLevel(value = 2, ignorable = true)
          int maxWaitMs)
      implements GroupRequest {
    public static final int JOIN = 0;

    /** The longest wait that a coordinator grants, well below the timeout of a client port. */
    public static final int MAX_WAIT_MS = 10_000;

    /** Creates a heartbeat whose response is not held back. */
    public Heartbeat(
        String groupId,
        String memberId,
        int generation,
        long version,
        List<PartitionId> held,
        List<String> topics,
        int sessionTimeoutMs) {
      this(
          groupId,
          memberId,
          generation,
          version,
          held,
          topics,
          sessionTimeoutMs,
          /* maxWaitMs= */ 0);
    }
  }

  /** Leaves the group, after the member has stopped reading. */
  record Leave(String groupId, String memberId) implements GroupRequest {
    public Leave {
      Objects.requireNonNull(memberId, "memberId");
    }
  }

  /**
   * Stores the offsets up to which the group has processed its partitions.
   *
   * @param memberId empty for a consumer that selects its partitions itself; accepted only while
   *     the group has no members
   * @param generation 0 for a consumer that is not a member
   * @param version the assignment's version that the member applies. A version from before a
   *     failover may be outdated and is rejected
   * @param sequence increases with each commit of a member; an outdated commit is ignored
   * @param origin decides how the coordinator checks the sender's membership
   * @param instanceId the group.instance.id of one of Kafka's clients; empty for none
   * @param legacy whether the version of Kafka's request lacks the errors of KIP-848
   * @param ticket null unless Tidemark's admin client sets the offsets
   */
  record CommitOffsets(
      String groupId,
      String memberId,
      int generation,
      long version,
      long sequence,
      List<CommittedOffset> offsets,
      Origin origin,
      String instanceId,
      boolean legacy,
      @JsonInclude(Include.NON_NULL) @SinceFeatureLevel(value = 2, ignorable = true) @MayBeNull
          @Nullable GroupChangeTicket ticket)
      implements Change {

    /** Where the offsets come from. */
    public enum Origin {
      /** Tidemark's own consumer or admin client. */
      NATIVE_CLIENT,
      /** See {@link CommitOffsets#ofKafka}. */
      KAFKA_CLIENT,
      /** See {@link CommitOffsets#ofInitialOffsets}. */
      INITIAL_POSITION
    }

    public CommitOffsets {
      instanceId = Objects.requireNonNullElse(instanceId, "");
    }

    /** Creates a commit for Tidemark's own consumer or admin client. */
    public CommitOffsets(
        String groupId,
        String memberId,
        int generation,
        long version,
        long sequence,
        List<CommittedOffset> offsets) {
      this(
          groupId,
          memberId,
          generation,
          version,
          sequence,
          offsets,
          Origin.NATIVE_CLIENT,
          /* instanceId= */ "",
          /* legacy= */ false,
          /* ticket= */ null);
    }

    private CommitOffsets(
        String groupId,
        String memberId,
        int generation,
        List<CommittedOffset> offsets,
        Origin origin) {
      this(
          groupId,
          memberId,
          generation,
          /* version= */ 0,
          /* sequence= */ 0,
          offsets,
          origin,
          /* instanceId= */ "",
          /* legacy= */ false,
          /* ticket= */ null);
    }

    /**
     * Creates a commit for a Kafka client. Such clients have no assignment versions, and their
     * connection orders their commits. They may commit a negative offset, which means no position.
     *
     * @param generation the generation of a classic member, or the member epoch of KIP-848
     */
    public static CommitOffsets ofKafka(
        String groupId, String memberId, int generation, List<CommittedOffset> offsets) {
      return new CommitOffsets(groupId, memberId, generation, offsets, Origin.KAFKA_CLIENT);
    }

    /**
     * Creates a commit of the offsets at which a group starts in a topic. It needs no membership,
     * and has no effect if the group already has an offset in that topic.
     */
    public static CommitOffsets ofInitialOffsets(String groupId, List<CommittedOffset> offsets) {
      return new CommitOffsets(groupId, "", 0, offsets, Origin.INITIAL_POSITION);
    }

    /**
     * Returns whether this commit sets a group's initial offsets in a topic (see {@link
     * #ofInitialOffsets}).
     */
    public boolean setsInitialOffsets() {
      return origin == Origin.INITIAL_POSITION;
    }

    /** Returns whether this commit comes from a Kafka client (see {@link #ofKafka}). */
    public boolean fromKafka() {
      return origin == Origin.KAFKA_CLIENT;
    }

    public CommitOffsets withOffsets(List<CommittedOffset> newOffsets) {
      return new CommitOffsets(
          groupId,
          memberId,
          generation,
          version,
          sequence,
          newOffsets,
          origin,
          instanceId,
          legacy,
          ticket);
    }

    @Override
    public CommitOffsets withTicket(GroupChangeTicket newTicket) {
      return new CommitOffsets(
          groupId,
          memberId,
          generation,
          version,
          sequence,
          offsets,
          origin,
          instanceId,
          legacy,
          newTicket);
    }

    /**
     * Returns a copy with details about the Kafka client that has sent the commit.
     *
     * @param groupInstanceId the client's {@code group.instance.id}, or null if it has none
     * @param legacyVersion whether the version of the request predates the error codes of KIP-848
     */
    public CommitOffsets withKafkaSender(@Nullable String groupInstanceId, boolean legacyVersion) {
      return new CommitOffsets(
          groupId,
          memberId,
          generation,
          version,
          sequence,
          offsets,
          origin,
          Objects.requireNonNullElse(groupInstanceId, ""),
          legacyVersion,
          ticket);
    }
  }

  /** Stores offsets that count when the producer's transaction commits (KIP-447). */
  record CommitInTransaction(CommitOffsets commit, TransactionalProducer producer)
      implements GroupRequest {
    public CommitInTransaction {
      Objects.requireNonNull(commit, "commit");
      Objects.requireNonNull(producer, "producer");
    }

    @Override
    public String groupId() {
      return commit.groupId();
    }
  }

  /** Requests the transactions that have offsets in one partition of the internal topic. */
  record DescribeProducers(int partition) implements GroupRequest {
    @Override
    public String groupId() {
      return TopicName.GROUPS;
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.topic(Operation.READ, TopicName.GROUPS);
    }
  }

  /** Ends a transaction for all groups of a coordinator. */
  record WriteMarker(WriteMarkerRequest request) implements GroupRequest {
    @Override
    public String groupId() {
      return "";
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.CLUSTER_ACTION;
    }
  }

  /**
   * A client's request on its way from the broker's access check to the coordinator. It never
   * leaves its process, so it has no name on the wire.
   *
   * @param principal a hash of the client's principal (see {@code Caller.principalHash})
   */
  record WithPrincipal(int principal, GroupRequest request) implements GroupRequest {
    @Override
    public @Nullable GroupChangeTicket ticket() {
      return request.ticket();
    }

    @Override
    public String groupId() {
      return request.groupId();
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.CLUSTER_ACTION;
    }
  }

  /** Requests the group's committed offsets. */
  record FetchOffsets(String groupId) implements GroupRequest {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.group(Acl.Operation.DESCRIBE, groupId);
    }
  }

  /**
   * Requests one page of a coordinator's groups. A client gets neither their members nor their
   * offsets.
   *
   * @param partition the coordinator's partition of the internal topic
   * @param after the last group of the previous page; empty for the first page
   */
  record ListGroups(int partition, String after) implements GroupRequest {
    @Override
    public String groupId() {
      return "";
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.cluster(Operation.DESCRIBE);
    }
  }

  /**
   * Joins a group by Kafka's classic protocol. The coordinator responds when all classic members
   * have joined.
   *
   * @param isNew whether the member's ID is used for the first time, and was not reserved
   * @param protocolType the kind of work, such as {@code connect}
   */
  record JoinGroup(String groupId, boolean isNew, String protocolType, ClassicMembership member)
      implements GroupRequest {
    public JoinGroup {
      Objects.requireNonNull(protocolType, "protocolType");
      Objects.requireNonNull(member, "member");
    }
  }

  /**
   * Requests a member's assignment after it has joined.
   *
   * @param assignments by member ID; only the group's leader sends them
   */
  record SyncGroup(
      String groupId, String memberId, int generation, Map<String, ByteBuffer> assignments)
      implements GroupRequest {
    public SyncGroup {
      Objects.requireNonNull(memberId, "memberId");
      assignments = CollisionSafeMaps.copyOf(assignments);
    }
  }

  /** The heartbeat of a member that has sent {@link JoinGroup}. */
  record ClassicHeartbeat(String groupId, String memberId, int generation) implements GroupRequest {
    public ClassicHeartbeat {
      Objects.requireNonNull(memberId, "memberId");
    }
  }

  /**
   * Lets one {@link JoinGroup} use this ID. A client that never gets a response then leaves no
   * member behind (KIP-394).
   */
  record ReserveMemberId(String groupId, String memberId) implements GroupRequest {
    public ReserveMemberId {
      if (memberId.length() > ClassicMemberIds.MAX_LENGTH) {
        throw new IllegalArgumentException("a member id of " + memberId.length() + " characters");
      }
    }
  }

  /**
   * A classic member leaves, or an operator removes a member. An unknown member is an error.
   *
   * @param memberId may name a static member by {@link ClassicMemberIds#ofInstance}
   */
  record RemoveMember(String groupId, String memberId) implements GroupRequest {
    public RemoveMember {
      Objects.requireNonNull(memberId, "memberId");
    }
  }

  /**
   * The heartbeat of a consumer of KIP-848.
   *
   * @param epoch the member epoch that it knows, or one of the constants
   * @param owned the partitions that it reads; null when they have not changed
   */
  record ConsumerHeartbeat(
      String groupId,
      ConsumerMembership member,
      int epoch,
      @MayBeNull @Nullable List<PartitionId> owned,
      int sessionTimeoutMs)
      implements GroupRequest {
    public static final int JOIN = 0;
    public static final int LEAVE = -1;

    /** A static member stops, and expects to be back within its session. */
    public static final int LEAVE_STATIC = -2;

    public ConsumerHeartbeat {
      Objects.requireNonNull(member, "member");
    }
  }

  /**
   * Sets the topics that match a consumer's regular expression. The broker's Kafka port does the
   * matching, because the result depends on the consumer's ACLs.
   *
   * @param matchedAt the metadata log offset at which the topics were matched
   */
  record PatternMatched(
      String groupId, String memberId, String pattern, List<String> topics, long matchedAt)
      implements GroupRequest {
    public PatternMatched {
      Objects.requireNonNull(memberId, "memberId");
      topics = List.copyOf(topics);
    }
  }

  /**
   * Requests the group's state and members.
   *
   * @param wantsTicket whether the sender asks for a {@link GroupChangeTicket} instead. This is a
   *     field and not a request of its own, because a node that knows no tickets still responds
   */
  record DescribeGroup(
      String groupId,
      @OptionalField
          @JsonInclude(Include.NON_DEFAULT)
          @SinceFeatureLevel(value = 2, ignorable = true)
          boolean wantsTicket)
      implements GroupRequest {
    public DescribeGroup(String groupId) {
      this(groupId, /* wantsTicket= */ false);
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.group(Operation.DESCRIBE, groupId);
    }
  }

  /** Deletes a group without members, and its offsets. */
  record DeleteGroup(
      String groupId,
      @JsonInclude(Include.NON_NULL) @SinceFeatureLevel(value = 2, ignorable = true) @MayBeNull
          @Nullable GroupChangeTicket ticket)
      implements Change {
    public DeleteGroup(String groupId) {
      this(groupId, /* ticket= */ null);
    }

    @Override
    public DeleteGroup withTicket(GroupChangeTicket newTicket) {
      return new DeleteGroup(groupId, newTicket);
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.group(Operation.DELETE, groupId);
    }
  }

  /** Deletes offsets in topics that no member reads (KIP-496). */
  record DeleteOffsets(
      String groupId,
      List<PartitionId> partitions,
      @JsonInclude(Include.NON_NULL) @SinceFeatureLevel(value = 2, ignorable = true) @MayBeNull
          @Nullable GroupChangeTicket ticket)
      implements Change {
    public DeleteOffsets {
      partitions = List.copyOf(partitions);
    }

    public DeleteOffsets(String groupId, List<PartitionId> partitions) {
      this(groupId, partitions, /* ticket= */ null);
    }

    @Override
    public DeleteOffsets withTicket(GroupChangeTicket newTicket) {
      return new DeleteOffsets(groupId, partitions, newTicket);
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.group(Operation.DELETE, groupId);
    }
  }
}
