package io.tidemark.internal.broker;

import io.tidemark.internal.log.repair.MissingRange;
import io.tidemark.internal.log.repair.RepairProgress;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An event to which a broker's decision logic, {@code BrokerCore}, reacts. Clock readings and the
 * results of disk operations also arrive as inputs, which keeps that logic deterministic.
 */
public sealed interface BrokerInput {

  /** New committed metadata. */
  record MetadataChanged(MetadataChange change) implements BrokerInput {}

  /**
   * The leader of the quorum has changed.
   *
   * @param leader the leader's broker ID, or −1 if it is unknown
   * @param reachable whether requests can be sent to it
   */
  record ControllerMoved(int leader, boolean reachable) implements BrokerInput {}

  /**
   * The response to a {@link BrokerEffect.SendToController}.
   *
   * @param metadataOffset the end of the committed metadata log when the controller responded
   */
  record ControllerResponded(long requestId, ControllerResponse response, long metadataOffset)
      implements BrokerInput {
    public ControllerResponded(long requestId, ControllerResponse response) {
      this(requestId, response, MetadataOffsets.NONE);
    }
  }

  /**
   * A request to forward to the controller.
   *
   * @param token returned in {@link BrokerEffect.Respond}
   * @param isSenderWaiting tells whether the sender still waits for the response
   */
  record ForwardRequested(long token, ControllerRequest request, BooleanSupplier isSenderWaiting)
      implements BrokerInput {
    public ForwardRequested(long token, ControllerRequest request) {
      this(token, request, () -> true);
    }
  }

  /**
   * A client needs this topic, which the broker creates if it is a missing internal topic. The
   * topic is null if the client has asked only for the brokers.
   */
  record TopicRequested(@Nullable String topic) implements BrokerInput {}

  /** The result of a {@link BrokerEffect.RepairLog}. */
  record RepairProgressed(PartitionId partition, RepairProgress progress) implements BrokerInput {}

  /** Another broker's replica has lost these records. */
  record RangeRequested(PartitionId partition, int brokerId, MissingRange range)
      implements BrokerInput {}

  /**
   * The response to a {@link BrokerEffect.FetchRange}.
   *
   * @param fromOffset the first offset of the requested range
   * @param compacted whether that broker's compaction may have removed the first batch
   */
  record RangeFetched(
      PartitionId partition, int brokerId, long fromOffset, ByteBuffer batches, boolean compacted)
      implements BrokerInput {}

  /** The replica's log was moved to the quarantine folder. */
  record LogQuarantined(PartitionId partition) implements BrokerInput {}

  /**
   * The state of the disk; expected before each {@link TimePassed}.
   *
   * @param busyNanos how long the oldest unfinished write or flush has lasted; 0 without one
   * @param full whether so little space is free that the node rejects new records
   */
  record DiskChecked(long busyNanos, boolean full, long freeBytes) implements BrokerInput {}

  /** The wall clock in ms since the epoch; expected before each {@link TimePassed}. */
  record ClockRead(long wallClockMs) implements BrokerInput {}

  /** The replica's log is deleted. */
  record ReplicaErased(PartitionId partition) implements BrokerInput {}

  /** Another broker's process has been observed to exit. */
  record PeerDied(int brokerId, UUID incarnation) implements BrokerInput {}

  /** The node at this {@code host:port} has shown that its messages reach this process. */
  record PeerReached(String address) implements BrokerInput {}

  /** The node is about to shut down, so the broker must hand over its leaderships. */
  record ShutdownRequested() implements BrokerInput {}

  /** The periodic timer has fired. {@code BrokerCore.nanosUntilNextTick} gives the interval. */
  record TimePassed() implements BrokerInput {}

  /** All partitions whose hot standbys on this broker could lead at once. */
  record StandbysLoaded(List<PartitionId> partitions) implements BrokerInput {}
}
