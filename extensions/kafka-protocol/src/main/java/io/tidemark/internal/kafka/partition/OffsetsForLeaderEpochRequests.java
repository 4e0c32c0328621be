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

  public void answer(
      org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest request,
      Caller caller,
      Consumer<AbstractResponse> answer) {
    OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
    int partitions =
        request.data().topics().stream().mapToInt(topic -> topic.partitions().size()).sum();
    ResponseCountdown answers =
        new ResponseCountdown(
            partitions, () -> answer.accept(new OffsetsForLeaderEpochResponse(response)));
    TopicResolver topics = new TopicResolver(broker.image());
    for (OffsetForLeaderTopic topic : request.data().topics()) {
      OffsetForLeaderTopicResult answered =
          new OffsetForLeaderTopicResult().setTopic(topic.topic());
      response.topics().add(answered);
      for (OffsetForLeaderPartition each : topic.partitions()) {
        EpochEndOffset end = new EpochEndOffset().setPartition(each.partition());
        answered.partitions().add(end);
        PartitionId id = topics.partition(topic.topic(), null, each.partition());
        if (id == null) {
          end.setErrorCode(TopicResolver.unknown(topic.topic()).code());
          answers.answered();
          continue;
        }
        askConfirmedLeader(
            caller,
            new OffsetsForLeaderEpochRequest(id, each.currentLeaderEpoch(), each.leaderEpoch()),
            found -> {
              end.setErrorCode(KafkaErrors.codeOf(found.error()))
                  .setLeaderEpoch(found.epoch())
                  .setEndOffset(found.endOffset());
              answers.answered();
            });
      }
    }
  }

  /** Sends the request to the local replica after confirming its leadership, because a deposed leader could report a truncation that never happened. A request for the latest offset serves as the check, since it succeeds only on a current leader. */
  private void askConfirmedLeader(
      Caller caller,
      OffsetsForLeaderEpochRequest request,
      Consumer<io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse> answer) {
    broker.ask(
        caller,
        new ListOffsetsRequest(
            request.partition(), request.leaderEpoch(), ListOffsetsRequest.Position.LATEST, -1),
        latest -> {
          if (latest.error() == ErrorCode.NONE) {
            broker.ask(caller, request, answer);
          } else {
            answer.accept(request.refused(latest.error(), latest.currentLeader(), ""));
          }
        });
  }
}
