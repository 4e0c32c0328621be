package io.tidemark.internal.protocol.group;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.GroupState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.replica.DescribeProducersResponse;
import io.tidemark.internal.version.SinceFeatureLevel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A group coordinator's responses to a {@link GroupRequest}. A response is sent only after the
 * state that it reflects is committed, so a failover cannot undo a reported change.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = GroupResponse.Failed.class, name = "failed"),
  @JsonSubTypes.Type(value = GroupResponse.Assigned.class, name = "assigned"),
  @JsonSubTypes.Type(value = GroupResponse.GroupsListed.class, name = "groups-listed"),
  @JsonSubTypes.Type(value = GroupResponse.Done.class, name = "done"),
  @JsonSubTypes.Type(value = GroupResponse.TicketIssued.class, name = "ticket-issued"),
  @JsonSubTypes.Type(value = GroupResponse.TicketExpired.class, name = "ticket-expired"),
  @JsonSubTypes.Type(value = GroupResponse.ProducersDescribed.class, name = "producers-described"),
  @JsonSubTypes.Type(value = GroupResponse.Joined.class, name = "joined"),
  @JsonSubTypes.Type(value = GroupResponse.Synced.class, name = "synced"),
  @JsonSubTypes.Type(value = GroupResponse.ConsumerAssigned.class, name = "consumer-assigned"),
  @JsonSubTypes.Type(value = GroupResponse.GroupDescribed.class, name = "group-described"),
  @JsonSubTypes.Type(value = GroupResponse.OffsetsFetched.class, name = "offsets-fetched")
})
public sealed interface GroupResponse extends Response {

  /** Returns this response without the details that only Kafka's clients need. */
  default GroupResponse forNativeClient() {
    return this;
  }

  /** The response to any request that failed; {@code message} says why and what to do. */
  record Failed(ErrorCode error, String message) implements GroupResponse {}

  /**
   * The response to a heartbeat. With ILLEGAL_GENERATION, the heartbeat had an older generation and
   * changed nothing; the other fields contain the current state.
   *
   * @param version increases with each change of the member's assignment, even across a failover
   * @param partitions the partitions that the member may read; it must revoke all others. Null when
   *     the member already has this version
   * @param settled whether the member's assignment is complete and no partition moves from or to it
   */
  record Assigned(
      ErrorCode error,
      int generation,
      long version,
      @Nullable List<AssignedPartition> partitions,
      boolean settled)
      implements GroupResponse {}

  /**
   * A partition that a member may read, with the position at which it starts.
   *
   * @param topic name of the topic
   * @param offset the group's committed offset; −1 for none
   * @param leaderEpoch leader epoch of the commit
   */
  record AssignedPartition(PartitionId partition, String topic, long offset, int leaderEpoch) {}

  record Done(ErrorCode error) implements GroupResponse {}

  /** The coordinator's part of a {@link GroupChangeTicket}. */
  @SinceFeatureLevel(2)
  record TicketIssued(ErrorCode error, long coordinatorOffset, long issuedAtNanos)
      implements GroupResponse {}

  /**
   * Guarantees that no copy with the request's ticket is carried out from now on. An earlier copy
   * may have been.
   *
   * @param error always REQUEST_TIMED_OUT
   */
  @SinceFeatureLevel(2)
  record TicketExpired(ErrorCode error) implements GroupResponse {}

  record ProducersDescribed(
      ErrorCode error, List<DescribeProducersResponse.ActiveProducer> producers)
      implements GroupResponse {}

  /**
   * A group's committed offsets.
   *
   * @param offsets the offsets of all partitions for which the group has committed one
   * @param unstable partitions whose offsets an open transaction may still change
   */
  record OffsetsFetched(ErrorCode error, List<CommittedOffset> offsets, List<PartitionId> unstable)
      implements GroupResponse {}

  /**
   * One page of a coordinator's groups.
   *
   * @param groups sorted by ID
   * @param more whether another page follows
   */
  record GroupsListed(ErrorCode error, List<ListedGroup> groups, boolean more)
      implements GroupResponse {
    /** Returns the same groups without their members and offsets. */
    public GroupsListed withoutDetails() {
      return new GroupsListed(
          error,
          groups.stream()
              .map(
                  group ->
                      new ListedGroup(
                          group.id(),
                          List.of(),
                          List.of(),
                          group.state(),
                          group.protocolType(),
                          group.consumerEpoch(),
                          /* topicIds= */ List.of(),
                          /* sinceJoinMs= */ 0))
              .toList(),
          more);
    }
  }

  /**
   * A group with its members and its committed offsets, without their metadata.
   *
   * @param consumerEpoch see {@link GroupDescribed}
   * @param topicIds see {@link GroupDescribed}
   * @param sinceJoinMs the time since a member last joined; 0 if none has joined recently
   */
  record ListedGroup(
      String id,
      List<ListedMember> members,
      List<CommittedOffset> offsets,
      GroupState state,
      String protocolType,
      int consumerEpoch,
      @SinceFeatureLevel(value = 2, ignorable = true) List<UUID> topicIds,
      @SinceFeatureLevel(value = 2, ignorable = true) long sinceJoinMs) {
    public ListedGroup {
      topicIds = Objects.requireNonNullElse(topicIds, List.of());
    }
  }

  /** A member with the partitions that it reads. */
  record ListedMember(String id, List<PartitionId> partitions) {}

  /**
   * The response to a classic member's {@link GroupRequest.JoinGroup}.
   *
   * @param leaderId {@link #NO_LEADER} when the coordinator assigns
   * @param members the metadata of each member, by ID; only the leader gets them
   * @param skipAssignment whether the last assignment stays valid (KIP-814)
   */
  record Joined(
      ErrorCode error,
      int generation,
      String protocol,
      String leaderId,
      Map<String, ByteBuffer> members,
      boolean skipAssignment)
      implements GroupResponse {
    public static final String NO_LEADER = "tidemark";
  }

  record Synced(ErrorCode error, ByteBuffer assignment) implements GroupResponse {}

  /**
   * The response to the heartbeat of a consumer of KIP-848.
   *
   * @param partitions its assignment in this epoch; null when it already has it
   * @param settled whether no partition moves from or to it
   * @param pattern its regular expression; empty for none
   * @param matchedAt as in the last {@code PatternMatched} for this expression; −1 for none
   */
  record ConsumerAssigned(
      ErrorCode error,
      int epoch,
      @Nullable List<PartitionId> partitions,
      boolean settled,
      String pattern,
      long matchedAt)
      implements GroupResponse {}

  /**
   * The state and the members of a group.
   *
   * @param protocol the assignor's name; empty without members
   * @param members all members. The next two lists add details about the members that are Kafka
   *     clients
   * @param consumerEpoch the highest member epoch; 0 unless the group uses the protocol of KIP-848
   * @param topicIds the topics to which the members subscribe or, without members, those of the
   *     members that joined recently. Their partitions have lag even without a committed offset
   */
  record GroupDescribed(
      ErrorCode error,
      GroupState state,
      String protocolType,
      String protocol,
      List<ListedMember> members,
      List<ClassicMembership.Assigned> classicMembers,
      List<DescribedConsumer> consumers,
      int consumerEpoch,
      @SinceFeatureLevel(value = 2, ignorable = true) List<UUID> topicIds)
      implements GroupResponse {
    public GroupDescribed {
      topicIds = Objects.requireNonNullElse(topicIds, List.of());
    }

    /**
     * Omits the members' subscriptions, which only Kafka clients need, and which would exceed the
     * frame size for a large group.
     */
    @Override
    public GroupResponse forNativeClient() {
      return new GroupDescribed(
          error,
          state,
          protocolType,
          protocol,
          members,
          List.of(),
          List.of(),
          consumerEpoch,
          topicIds);
    }
  }

  /**
   * A consumer of KIP-848.
   *
   * @param target its partitions after all moves
   */
  record DescribedConsumer(ConsumerMembership member, int epoch, List<PartitionId> target) {}
}
