package io.tidemark.internal.kafka.transaction;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.KafkaClientIdentity;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.kafka.common.TransactionCoordinatorGateway;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.protocol.replica.TransactionRequest.AddPartitions;
import io.tidemark.internal.protocol.replica.TransactionRequest.EndTransaction;
import io.tidemark.internal.protocol.replica.TransactionResponse.Accepted;
import io.tidemark.internal.security.Caller;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AddOffsetsToTxnRequest;
import org.apache.kafka.common.requests.AddOffsetsToTxnResponse;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.EndTxnResponse;

/**
 * Handles Kafka's AddPartitionsToTxn, AddOffsetsToTxn and EndTxn requests by translating them for
 * the transaction coordinator on this node. Every transactional producer sends EndTxn to commit or
 * abort. Only older producers send the other two, because since KIP-890 the broker adds a partition
 * to the transaction at the first write.
 */
public final class TransactionRequests {

  /** The first EndTxn version that increments the producer epoch after each transaction. */
  private static final int FIRST_VERSION_WITH_EPOCH_BUMP = 5;

  private final BrokerApi broker;
  private final TransactionCoordinatorGateway coordinators;

  public TransactionRequests(BrokerApi broker) {
    this.broker = broker;
    this.coordinators = new TransactionCoordinatorGateway(broker);
  }

  /**
   * Adds the requested partitions to the producer's transaction. If any partition is unknown or the
   * client may not write to it, none is added.
   */
  public void handleAddPartitionsToTxn(
      AddPartitionsToTxnRequest request,
      KafkaClientIdentity client,
      Consumer<AbstractResponse> respond) {
    AddPartitionsToTxnRequestData data = request.data();
    var response = new AddPartitionsToTxnResponseData();
    TopicResolver topics = new TopicResolver(broker.image());
    List<PartitionId> partitions = new ArrayList<>();
    List<AddPartitionsToTxnPartitionResult> validPartitions = new ArrayList<>();
    int requestedCount = 0;
    for (var topic : data.v3AndBelowTopics()) {
      var topicResponse = new AddPartitionsToTxnTopicResult().setName(topic.name());
      response.resultsByTopicV3AndBelow().add(topicResponse);
      boolean mayWrite =
          !TopicName.isInternal(topic.name())
              && broker.authorize(
                  client.caller(), RequiredPermission.topic(Operation.WRITE, topic.name()));
      for (int index : topic.partitions()) {
        requestedCount++;
        var result = new AddPartitionsToTxnPartitionResult().setPartitionIndex(index);
        topicResponse.resultsByPartition().add(result);
        PartitionId id = topics.findPartition(topic.name(), Uuid.ZERO_UUID, index);
        if (mayWrite && id != null) {
          partitions.add(id);
          validPartitions.add(result);
        } else {
          result.setPartitionErrorCode(
              (mayWrite ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.TOPIC_AUTHORIZATION_FAILED)
                  .code());
        }
      }
    }
    Consumer<Short> onResult =
        code -> {
          validPartitions.forEach(it -> it.setPartitionErrorCode(code));
          respond.accept(new AddPartitionsToTxnResponse(response));
        };
    if (validPartitions.size() < requestedCount) {
      onResult.accept(Errors.OPERATION_NOT_ATTEMPTED.code());
      return;
    }
    var producer =
        new TransactionalProducer(
            data.v3AndBelowTransactionalId(),
            data.v3AndBelowProducerId(),
            data.v3AndBelowProducerEpoch(),
            /* legacy= */ true);
    addToTransaction(
        client, producer, partitions, error -> onResult.accept(KafkaErrors.codeOf(error, request)));
  }

  /** Adds the partition that stores a consumer group's offsets to the producer's transaction. */
  public void handleAddOffsetsToTxn(
      AddOffsetsToTxnRequest request,
      KafkaClientIdentity client,
      Consumer<AbstractResponse> respond) {
    AddOffsetsToTxnRequestData data = request.data();
    Consumer<ErrorCode> onResult =
        error ->
            respond.accept(
                new AddOffsetsToTxnResponse(
                    new AddOffsetsToTxnResponseData()
                        .setErrorCode(KafkaErrors.codeOf(error, request))));
    TopicImage groupsTopic = broker.image().topicsByName().get(TopicName.GROUPS);
    if (!broker.authorize(
        client.caller(), RequiredPermission.group(Operation.READ, data.groupId()))) {
      onResult.accept(ErrorCode.GROUP_AUTHORIZATION_FAILED);
    } else if (groupsTopic == null) {
      // Describing an internal topic creates it.
      broker.describeTopic(
          client.caller(),
          TopicName.GROUPS,
          created -> onResult.accept(ErrorCode.CONCURRENT_TRANSACTIONS));
    } else {
      addToTransaction(
          client,
          new TransactionalProducer(
              data.transactionalId(), data.producerId(), data.producerEpoch(), /* legacy= */ true),
          List.of(
              new PartitionId(
                  groupsTopic.id(),
                  GroupRequestRules.partitionOf(data.groupId(), groupsTopic.partitions()))),
          onResult);
    }
  }

  /**
   * Checks the client's permission for the transactional ID, and then adds the partitions on its
   * behalf, because the coordinator accepts this request only from brokers.
   */
  private void addToTransaction(
      KafkaClientIdentity client,
      TransactionalProducer producer,
      List<PartitionId> partitions,
      Consumer<ErrorCode> onResult) {
    if (broker.authorize(client.caller(), producer.requiredPermission())) {
      coordinators.send(
          Caller.APPLICATION,
          new AddPartitions(
              producer.onConnection(client.connection()), partitions, /* verifyOnly= */ false),
          added -> onResult.accept(added.error()));
    } else {
      onResult.accept(producer.requiredPermission().authorizationError());
    }
  }

  public void handleEndTxn(
      EndTxnRequest request, KafkaClientIdentity client, Consumer<AbstractResponse> respond) {
    EndTxnRequestData data = request.data();
    var producer =
        new TransactionalProducer(
            data.transactionalId(),
            data.producerId(),
            data.producerEpoch(),
            request.version() < FIRST_VERSION_WITH_EPOCH_BUMP);
    coordinators.send(
        client.caller(),
        new EndTransaction(producer.onConnection(client.connection()), data.committed()),
        result -> {
          var response =
              new EndTxnResponseData().setErrorCode(KafkaErrors.codeOf(result.error(), request));
          if (result instanceof Accepted accepted) {
            response
                .setProducerId(accepted.producerId())
                .setProducerEpoch(accepted.producerEpoch());
          }
          respond.accept(new EndTxnResponse(response));
        });
  }
}
