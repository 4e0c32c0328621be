package io.tidemark.kafka;

import io.tidemark.broker.BrokerApi;
import io.tidemark.protocol.ListOffsetsRequest.Position;
import io.tidemark.protocol.PartitionId;
import io.tidemark.request.Caller;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/** Where partitions begin and end, and which offset belongs to a time. */
final class ListOffsetsRequests {
  private final BrokerApi broker;

  ListOffsetsRequests(BrokerApi broker) {
    this.broker = broker;
  }

  void answer(ListOffsetsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    ListOffsetsResponseData response = new ListOffsetsResponseData();
    int partitions = request.topics().stream().mapToInt(topic -> topic.partitions().size()).sum();
    Countdown answers =
        new Countdown(partitions, () -> answer.accept(new ListOffsetsResponse(response)));
    Topics topics = new Topics(broker.image());
    for (ListOffsetsTopic topic : request.topics()) {
      ListOffsetsTopicResponse answered = new ListOffsetsTopicResponse().setName(topic.name());
      response.topics().add(answered);
      for (ListOffsetsPartition each : topic.partitions()) {
        ListOffsetsPartitionResponse partition =
            new ListOffsetsPartitionResponse().setPartitionIndex(each.partitionIndex());
        answered.partitions().add(partition);
        PartitionId id = topics.partition(topic.name(), null, each.partitionIndex());
        Position position = positionOf(each.timestamp());
        if (id == null || position == null) {
          Errors error = id == null ? Topics.unknown(topic.name()) : Errors.UNSUPPORTED_VERSION;
          partition.setErrorCode(error.code());
          answers.answered();
        } else {
          ask(
              caller,
              new io.tidemark.protocol.ListOffsetsRequest(
                  id,
                  each.currentLeaderEpoch(),
                  position,
                  Math.max(0, each.timestamp()),
                  FetchRequests.isolationOf(request.data().isolationLevel())),
              partition,
              answers);
        }
      }
    }
  }

  private void ask(
      Caller caller,
      io.tidemark.protocol.ListOffsetsRequest request,
      ListOffsetsPartitionResponse response,
      Countdown answers) {
    broker.ask(
        caller,
        request,
        found -> {
          response
              .setErrorCode(KafkaErrors.codeOf(found.error()))
              .setOffset(found.offset())
              .setTimestamp(found.timestamp());
          answers.answered();
        });
  }

  /**
   * Null for a place that Tidemark cannot tell: the record with the latest timestamp, and tiers.
   */
  private static Position positionOf(long timestamp) {
    if (timestamp >= 0) {
      return Position.AT_TIME;
    }
    if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
      return Position.LATEST;
    }
    return timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP
            || timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP
        ? Position.EARLIEST
        : null;
  }
}
