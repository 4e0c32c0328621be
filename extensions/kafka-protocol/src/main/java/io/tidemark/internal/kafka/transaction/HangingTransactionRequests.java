package io.tidemark.internal.kafka.transaction;

import static java.util.Objects.requireNonNull;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.GroupCoordinatorGateway;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.ResponseCountdown;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.replica.DescribeProducersResponse.ActiveProducer;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.internal.security.Caller;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeProducersRequest;
import org.apache.kafka.common.requests.DescribeProducersResponse;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest.TxnMarkerEntry;
import org.apache.kafka.common.requests.WriteTxnMarkersResponse;

/**
 * Handles DescribeProducers and WriteTxnMarkers, with which {@code kafka-transactions} finds and
 * aborts hanging transactions (KIP-664). A transaction hangs if it is open in a partition's log but
 * unknown to its coordinator. It then never times out, and blocks {@code read_committed} consumers
 * until an operator aborts it.
 */
public final class HangingTransactionRequests {
  private final BrokerApi broker;

  public HangingTransactionRequests(BrokerApi broker) {
    this.broker = broker;
  }

  public void describeProducers(
      DescribeProducersRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    var response = new DescribeProducersResponseData();
    ResponseCountdown answers =
        new ResponseCountdown(
            request.data().topics().stream().mapToInt(it -> it.partitionIndexes().size()).sum(),
            () -> answer.accept(new DescribeProducersResponse(response)));
    TopicResolver topics = new TopicResolver(broker.image());
    for (var topic : request.data().topics()) {
      TopicResponse topicResponse = new TopicResponse().setName(topic.name());
      response.topics().add(topicResponse);
      for (int index : topic.partitionIndexes()) {
        PartitionResponse result = new PartitionResponse().setPartitionIndex(index);
        topicResponse.partitions().add(result);
        PartitionId id = topics.partition(topic.name(), Uuid.ZERO_UUID, index);
        if (id == null) {
          result.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
          answers.answered();
          continue;
        }
        BiConsumer<ErrorCode, List<ActiveProducer>> described =
            (error, producers) -> {
              result.setErrorCode(KafkaErrors.codeOf(error));
              producers.forEach(it -> result.activeProducers().add(stateOf(it)));
              answers.answered();
            };
        if (topic.name().equals(TopicName.GROUPS)) {
          describeOffsets(caller, index, described);
        } else {
          broker.ask(
              caller,
              new io.tidemark.internal.protocol.replica.DescribeProducersRequest(id),
              found -> described.accept(found.error(), found.producers()));
        }
      }
    }
  }

  /**
   * Describes the producers of a partition of the consumer groups' internal topic. It asks the
   * group coordinator, because only the coordinator tracks the transactions in that log.
   */
  private void describeOffsets(
      Caller caller, int partition, BiConsumer<ErrorCode, List<ActiveProducer>> described) {
    new GroupCoordinatorGateway(broker)
        .ask(
            caller,
            new GroupRequest.DescribeProducers(partition),
            response -> {
              if (response instanceof GroupResponse.ProducersDescribed found) {
                described.accept(found.error(), found.producers());
              } else {
                ErrorCode error = response.error();
                described.accept(
                    error.isRetriable() ? ErrorCode.NOT_LEADER_OR_FOLLOWER : error, List.of());
              }
            });
  }

  /**
   * Converts a producer's state for a DescribeProducers response. The last timestamp is reported as -1, because the log keeps none per producer. Kafka's tool then
   * checks every open transaction with its coordinator, however recent it is.
   */
  private static ProducerState stateOf(ActiveProducer producer) {
    return new ProducerState()
        .setProducerId(producer.id())
        .setProducerEpoch(producer.epoch())
        .setLastSequence(producer.lastSequence())
        .setLastTimestamp(-1)
        .setCoordinatorEpoch(producer.coordinatorEpoch())
        .setCurrentTxnStartOffset(producer.openFrom());
  }

  /**
   * Writes the requested abort markers. A request with a commit marker is rejected, because only a
   * transaction coordinator may commit.
   */
  public void abort(
      WriteTxnMarkersRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    if (!broker.allows(caller, RequiredPermission.cluster(Operation.ALTER))
        || request.data().markers().stream().anyMatch(it -> it.transactionResult())) {
      answer.accept(request.getErrorResponse(Errors.CLUSTER_AUTHORIZATION_FAILED.exception()));
      return;
    }
    Map<Long, Map<TopicPartition, Errors>> errors = new HashMap<>();
    List<TxnMarkerEntry> markers = request.markers();
    
markers.forEach(it -> errors.put(it.producerId(), new ConcurrentHashMap<>()));
    ResponseCountdown answers =
        new ResponseCountdown(
            markers.stream().mapToInt(it -> it.partitions().size()).sum(),
            () -> answer.accept(new WriteTxnMarkersResponse(errors)));
    for (TxnMarkerEntry marker : markers) { Map<TopicPartition, Errors> producerErrors = requireNonNull(errors.get(marker.producerId()), "every marker's producer has an entry");
      for (TopicPartition partition : marker.partitions()) {
        abort(
            caller,
            marker,
            partition,
            error -> {
              producerErrors.put(partition, Errors.forCode(KafkaErrors.codeOf(error)));
              answers.answered();
            });
      }
    }
  }

  private void abort(
      Caller caller, TxnMarkerEntry entry, TopicPartition partition, Consumer<ErrorCode> reply) {
    PartitionId id =
        new TopicResolver(broker.image())
            .partition(partition.topic(), Uuid.ZERO_UUID, partition.partition());
    // Reject the other internal topics, whose leaders would wrongly pass the marker to a group
    // coordinator.
    if (id == null
        || (TopicName.isInternal(partition.topic())
            && !partition.topic().equals(TopicName.GROUPS))) {
      reply.accept(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      return;
    }
    var write =
        new WriteMarkerRequest(
            id,
            new TransactionMarker(
                entry.producerId(), entry.producerEpoch(), /* commit= */ false, entry.coordinatorEpoch()), /* legacy= */ true);
    // The client is already authorized, so write with the application's permissions, but keep the
    // client's name for the audit log.
    broker.ask(
        new Caller(Caller.Kind.APPLICATION, caller.principal(), caller.host()),
        write,
        written -> reply.accept(written.error()));
  }
}
