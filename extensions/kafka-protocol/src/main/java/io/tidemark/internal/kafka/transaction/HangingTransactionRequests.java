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

  public void handleDescribeProducers(
      DescribeProducersRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    var response = new DescribeProducersResponseData();
    ResponseCountdown countdown =
        new ResponseCountdown(
            request.data().topics().stream().mapToInt(it -> it.partitionIndexes().size()).sum(),
            () -> respond.accept(new DescribeProducersResponse(response)));
    TopicResolver topics = new TopicResolver(broker.image());
    for (var topic : request.data().topics()) {
      TopicResponse topicResponse = new TopicResponse().setName(topic.name());
      response.topics().add(topicResponse);
      for (int index : topic.partitionIndexes()) {
        PartitionResponse result = new PartitionResponse().setPartitionIndex(index);
        topicResponse.partitions().add(result);
        PartitionId id = topics.findPartition(topic.name(), Uuid.ZERO_UUID, index);
        if (id == null) {
          result.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
          countdown.countDown();
          continue;
        }
        BiConsumer<ErrorCode, List<ActiveProducer>> onResult =
            (error, producers) -> {
              result.setErrorCode(KafkaErrors.codeOf(error, request));
              producers.forEach(it -> result.activeProducers().add(toProducerState(it)));
              countdown.countDown();
            };
        if (topic.name().equals(TopicName.GROUPS)) {
          describeGroupPartitionProducers(caller, index, onResult);
        } else {
          broker.sendToReplica(
              caller,
              new io.tidemark.internal.protocol.replica.DescribeProducersRequest(id),
              description -> onResult.accept(description.error(), description.producers()));
        }
      }
    }
  }

  /**
   * Describes the producers of a partition of the consumer groups' internal topic. It asks the
   * group coordinator, because only the coordinator tracks the transactions in that log.
   */
  private void describeGroupPartitionProducers(
      Caller caller, int partition, BiConsumer<ErrorCode, List<ActiveProducer>> onResult) {
    new GroupCoordinatorGateway(broker)
        .send(
            caller,
            new GroupRequest.DescribeProducers(partition),
            response -> {
              if (response instanceof GroupResponse.ProducersDescribed description) {
                onResult.accept(description.error(), description.producers());
              } else {
                ErrorCode error = response.error();
                onResult.accept(
                    error.isRetriable() ? ErrorCode.NOT_LEADER_OR_FOLLOWER : error, List.of());
              }
            });
  }

  /**
   * Converts a producer's state for a DescribeProducers response. The last timestamp is reported as
   * -1, because the log keeps none per producer. Kafka's tool then checks every open transaction
   * with its coordinator, however recent it is.
   */
  private static ProducerState toProducerState(ActiveProducer producer) {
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
  public void handleWriteTxnMarkers(
      WriteTxnMarkersRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    if (!broker.authorize(caller, RequiredPermission.cluster(Operation.ALTER))
        || request.data().markers().stream().anyMatch(it -> it.transactionResult())) {
      respond.accept(request.getErrorResponse(Errors.CLUSTER_AUTHORIZATION_FAILED.exception()));
      return;
    }
    Map<Long, Map<TopicPartition, Errors>> errors = new HashMap<>();
    List<TxnMarkerEntry> markers = request.markers();

    markers.forEach(it -> errors.put(it.producerId(), new ConcurrentHashMap<>()));
    ResponseCountdown countdown =
        new ResponseCountdown(
            markers.stream().mapToInt(it -> it.partitions().size()).sum(),
            () -> respond.accept(new WriteTxnMarkersResponse(errors)));
    for (TxnMarkerEntry marker : markers) {
      Map<TopicPartition, Errors> producerErrors =
          requireNonNull(errors.get(marker.producerId()), "every marker's producer has an entry");
      for (TopicPartition partition : marker.partitions()) {
        writeAbortMarker(
            caller,
            marker,
            partition,
            error -> {
              producerErrors.put(partition, Errors.forCode(KafkaErrors.codeOf(error, request)));
              countdown.countDown();
            });
      }
    }
  }

  private void writeAbortMarker(
      Caller caller, TxnMarkerEntry entry, TopicPartition partition, Consumer<ErrorCode> onResult) {
    PartitionId id =
        new TopicResolver(broker.image())
            .findPartition(partition.topic(), Uuid.ZERO_UUID, partition.partition());
    // Reject the other internal topics, whose leaders would wrongly pass the marker to a group
    // coordinator.
    if (id == null
        || (TopicName.isInternal(partition.topic())
            && !partition.topic().equals(TopicName.GROUPS))) {
      onResult.accept(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      return;
    }
    var write =
        new WriteMarkerRequest(
            id,
            new TransactionMarker(
                entry.producerId(),
                entry.producerEpoch(),
                /* commit= */ false,
                entry.coordinatorEpoch()),
            /* legacy= */ true);
    // The client is already authorized, so write with the application's permissions, but keep the
    // client's name for the audit log.
    broker.sendToReplica(
        new Caller(Caller.Kind.APPLICATION, caller.principal(), caller.host()),
        write,
        written -> onResult.accept(written.error()));
  }
}
