package io.tidemark.internal.coordinator.group.record;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.codec.CborCodec;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.ConsumerMembership;
import java.util.Map;

/**
 * Serializes and deserializes the records in which a group coordinator stores the members and
 * offsets of its consumer groups ({@link GroupRecord}). The format is a version byte followed by
 * CBOR, a binary equivalent of JSON.
 *
 * <p>Each record type is stored under a name that is fixed here, so that old logs stay readable
 * when a Java class is renamed. To save space, structures that occur many times in a record are
 * written as arrays without field names: partition IDs, committed offsets, and the details of group
 * members that use a Kafka client.
 */
public final class GroupRecordCodec {
  private static final CborCodec<GroupRecord> CODEC =
      new CborCodec<>(
          "group",
          GroupRecord.class,
          Map.of(
              GroupRecord.class,
              Kinds.class,
              PartitionId.class,
              PartitionByPosition.class,
              CommittedOffset.class,
              OffsetByPosition.class,
              ClassicMembership.class,
              ClassicByPosition.class,
              ClassicMembership.Protocol.class,
              ProtocolByPosition.class,
              ClassicMembership.Assigned.class,
              AssignedByPosition.class,
              ConsumerMembership.class,
              ConsumerByPosition.class,
              GroupRecord.ConsumerState.class,
              ConsumerStateByPosition.class));

  private GroupRecordCodec() {}

  public static byte[] encode(GroupRecord record) {
    return CODEC.encode(record);
  }

  /**
   * Deserializes a record of the groups topic.
   *
   * @throws IllegalArgumentException when a later release wrote the record, or the bytes are not a
   *     group record
   */
  public static GroupRecord decode(byte[] bytes) {
    return CODEC.decode(bytes);
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "kind")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = GroupRecord.CoordinatorStarted.class, name = "coordinator-started"),
    @JsonSubTypes.Type(value = GroupRecord.GroupChanged.class, name = "group-changed"),
    @JsonSubTypes.Type(value = GroupRecord.MembersChanged.class, name = "members-changed"),
    @JsonSubTypes.Type(value = GroupRecord.OffsetsCommitted.class, name = "offsets-committed"),
    @JsonSubTypes.Type(value = GroupRecord.OffsetsPending.class, name = "offsets-pending"),
    @JsonSubTypes.Type(value = GroupRecord.OffsetsDeleted.class, name = "offsets-deleted"),
    @JsonSubTypes.Type(value = GroupRecord.GroupOwned.class, name = "group-owned"),
    @JsonSubTypes.Type(value = GroupRecord.GroupIdle.class, name = "group-idle"),
    @JsonSubTypes.Type(value = GroupRecord.GroupExpired.class, name = "group-expired"),
  })
  private interface Kinds {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"topicId", "partition"})
  private interface PartitionByPosition {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"partition", "offset", "leaderEpoch", "metadata"})
  private interface OffsetByPosition {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({
    "id",
    "clientId",
    "host",
    "sessionTimeoutMs",
    "rebalanceTimeoutMs",
    "protocols"
  })
  private interface ClassicByPosition {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"name", "metadata"})
  private interface ProtocolByPosition {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"member", "assignment"})
  private interface AssignedByPosition {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({
    "id",
    "instanceId",
    "clientId",
    "host",
    "rebalanceTimeoutMs",
    "assignor",
    "topics",
    "pattern",
    "rack"
  })
  private interface ConsumerByPosition {}

  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"member", "matched", "epoch", "previousEpoch", "since"})
  private interface ConsumerStateByPosition {}
}
