package io.tidemark.internal.kafka.partition;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.ResponseCountdown;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.security.Caller;
import java.util.function.Consumer;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochResponse;

/**
 * Handles Kafka's OffsetForLeaderEpoch request, which returns the offset at which a leader epoch
 * ended. After a leader change, a consumer compares that offset with its own position to detect
 * whether records that it has read were truncated (KIP-320).
 */
public final class OffsetsForLeaderEpochRequests {
  private final BrokerApi broker;

  public OffsetsForLeaderEpochRequests(BrokerApi broker) {
    this.broker = broker;
  }

  public void handleOffsetForLeaderEpoch(
      org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest request,
      Caller caller,
      Consumer<AbstractResponse> respond) {
    OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
    int partitionCount =
        request.data().topics().stream().mapToInt(topic -> topic.partitions().size()).sum();
    ResponseCountdown countdown =
        new ResponseCountdown(
            partitionCount, () -> respond.accept(new OffsetsForLeaderEpochResponse(response)));
    TopicResolver topics = new TopicResolver(broker.image());
    for (OffsetForLeaderTopic topic : request.data().topics()) {
      OffsetForLeaderTopicResult topicResponse =
          new OffsetForLeaderTopicResult().setTopic(topic.topic());
      response.topics().add(topicResponse);
      for (OffsetForLeaderPartition partitionRequest : topic.partitions()) {
        EpochEndOffset epochEnd = new EpochEndOffset().setPartition(partitionRequest.partition());
        topicResponse.partitions().add(epochEnd);
        PartitionId id = topics.findPartition(topic.topic(), null, partitionRequest.partition());
        if (id == null) {
          epochEnd.setErrorCode(TopicResolver.unknownPartitionError(topic.topic()).code());
          countdown.countDown();
          continue;
        }
        sendToConfirmedLeader(
            caller,
            new OffsetsForLeaderEpochRequest(
                id, partitionRequest.currentLeaderEpoch(), partitionRequest.leaderEpoch()),
            result -> {
              epochEnd
                  .setErrorCode(KafkaErrors.codeOf(result.error(), request))
                  .setLeaderEpoch(result.epoch())
                  .setEndOffset(result.endOffset());
              countdown.countDown();
            });
      }
    }
  }

  /**
   * Sends the request to the local replica after confirming its leadership, because a deposed
   * leader could report a truncation that never happened. A request for the latest offset serves as
   * the check, since it succeeds only on a current leader.
   */
  private void sendToConfirmedLeader(
      Caller caller,
      OffsetsForLeaderEpochRequest request,
      Consumer<io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse> onResponse) {
    broker.sendToReplica(
        caller,
        new ListOffsetsRequest(
            request.partition(), request.leaderEpoch(), ListOffsetsRequest.Position.LATEST, -1),
        latest -> {
          if (latest.error() == ErrorCode.NONE) {
            broker.sendToReplica(caller, request, onResponse);
          } else {
            onResponse.accept(request.errorResponse(latest.error(), latest.currentLeader(), ""));
          }
        });
  }
}
