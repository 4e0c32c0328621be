package io.tidemark.internal.coordinator.group;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.coordinator.Coordinator;
import io.tidemark.internal.coordinator.CoordinatorKind;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecordCodec;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Tells a broker's coordinator runtime how to run {@link GroupCoordinator}: which internal topic
 * stores the consumer groups, which partition handles a request, and how records are encoded.
 */
public record GroupCoordinatorKind(GroupSettings settings)
    implements CoordinatorKind<GroupRequest, GroupResponse, GroupRecord> {
  @Override
  public String topic() {
    return TopicName.GROUPS;
  }

  @Override
  public boolean route(
      Request<?> request,
      Consumer<Response> respond,
      BiConsumer<GroupRequest, Consumer<GroupResponse>> coordinator) {
    if (request instanceof GroupRequest group) {
      coordinator.accept(group, respond::accept);
      return true;
    }
    if (request instanceof WriteMarkerRequest marker) {
      coordinator.accept(
          new GroupRequest.WriteMarker(marker),
          response ->
              respond.accept(
                  new ProduceResponse(
                      response.error(),
                      /* baseOffset= */ -1,
                      /* logStartOffset= */ -1,
                      CurrentLeader.UNKNOWN,
                      /* message= */ "")));
      return true;
    }
    return false;
  }

  @Override
  public int partitionOf(GroupRequest request, int partitions) {
    if (request instanceof GroupRequest.DescribeProducers describe) {
      return describe.partition();
    }
    return request instanceof GroupRequest.WriteMarker marker
        ? marker.request().partition().partition()
        : GroupRequestRules.partitionFor(request, partitions);
  }

  @Override
  public Coordinator<GroupRequest, GroupResponse, GroupRecord> create(
      PartitionId partition, int leaderEpoch, int maxBatchBytes) {
    return GroupCoordinator.create(partition, leaderEpoch, settings.within(maxBatchBytes));
  }

  @Override
  public GroupResponse errorResponse(ErrorCode error, String reason) {
    return new GroupResponse.Failed(error, reason);
  }

  @Override
  public byte[] encode(GroupRecord record) {
    return GroupRecordCodec.encode(record);
  }

  @Override
  public GroupRecord decode(byte[] bytes) {
    return GroupRecordCodec.decode(bytes);
  }

  /**
   * Ignores the wall-clock time while it is in doubt. Groups need it only for expiry, where a wrong
   * time could delete committed offsets early.
   */
  @Override
  public boolean trustsTime(AgreedTime time) {
    return time.isKnown() && !time.isDoubted();
  }
}
