package io.tidemark.internal.kafka.partition;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.ResponseCountdown;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.security.Caller;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;

/**
 * Handles Kafka's ListOffsets request, which asks for a partition's earliest or latest offset, or
 * for the offset at a timestamp. It queries the replica of each partition on this node, and
 * combines the results.
 */
public final class ListOffsetsRequests {
  /** The first ListOffsets version whose response includes the offset's leader epoch (KIP-320). */
  private static final int EPOCH_VERSION = 4;

  private final BrokerApi broker;

  public ListOffsetsRequests(BrokerApi broker) {
    this.broker = broker;
  }

  public void answer(ListOffsetsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    ListOffsetsResponseData response = new ListOffsetsResponseData();
    int partitions = request.topics().stream().mapToInt(topic -> topic.partitions().size()).sum();
    ResponseCountdown answers =
        new ResponseCountdown(partitions, () -> answer.accept(new ListOffsetsResponse(response)));
    TopicResolver topics = new TopicResolver(broker.image());
    for (ListOffsetsTopic topic : request.topics()) {
      ListOffsetsTopicResponse topicResponse = new ListOffsetsTopicResponse().setName(topic.name());
      response.topics().add(topicResponse);
      for (ListOffsetsPartition each : topic.partitions()) {
        ListOffsetsPartitionResponse partition =
            new ListOffsetsPartitionResponse().setPartitionIndex(each.partitionIndex());
        topicResponse.partitions().add(partition);
        PartitionId id = topics.partition(topic.name(), null, each.partitionIndex());
        Position position = positionOf(each.timestamp());
        if (request
            .duplicatePartitions()
            .contains(new TopicPartition(topic.name(), each.partitionIndex()))) {
          // Kafka rejects duplicate partitions, too. Each duplicate could cause a search on disk.
          partition.setErrorCode(Errors.INVALID_REQUEST.code());
          answers.answered();
        } else if (id == null || position == null) {
          Errors error =
              id == null ? TopicResolver.unknown(topic.name()) : Errors.UNSUPPORTED_VERSION;
          partition.setErrorCode(error.code());
          answers.answered();
        } else {
          var isolation = FetchOperation.isolationOf(request.data().isolationLevel());
          ask(
              caller,
              time ->
                  new io.tidemark.internal.protocol.replica.ListOffsetsRequest(
                      id, each.currentLeaderEpoch(), position, time, isolation),
              each.timestamp(),
              found -> {
                partition
                    .setErrorCode(KafkaErrors.codeOf(found.error()))
                    .setOffset(found.offset())
                    .setTimestamp(found.timestamp())
                    .setLeaderEpoch(request.version() >= EPOCH_VERSION ? found.leaderEpoch() : -1);
                answers.answered();
              });
        }
      }
    }
  }

  /** Looks up one offset in the local replica. Kafka's MAX_TIMESTAMP needs a search, and every other query needs a single request. */
  private void ask(
      Caller caller,
      Function<Long, io.tidemark.internal.protocol.replica.ListOffsetsRequest> at,
      long timestamp,
      Consumer<io.tidemark.internal.protocol.replica.ListOffsetsResponse> answer) {
    if (timestamp == ListOffsetsRequest.MAX_TIMESTAMP) {
      new MaxTimestampSearch(broker, caller, at, answer).find();
    } else {
      broker.ask(caller, at.apply(Math.max(0, timestamp)), answer);
    }
  }

  /** Translates a request's timestamp, whose negative values select special offsets, to the position to look up. Returns null for unsupported queries, such as those for the upload progress of tiered storage. */
  private static @Nullable Position positionOf(long timestamp) {
    if (timestamp >= 0 || timestamp == ListOffsetsRequest.MAX_TIMESTAMP) {
      return Position.AT_TIME;
    }
    if (timestamp == ListOffsetsRequest.LATEST_TIMESTAMP) {
      return Position.LATEST;
    }
    if (timestamp == ListOffsetsRequest.EARLIEST_LOCAL_TIMESTAMP) {
      return Position.EARLIEST_LOCAL;
    }
    return timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP ? Position.EARLIEST : null;
  }
}
