package io.tidemark.internal.kafka.group;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.GroupCoordinatorGateway;
import io.tidemark.internal.kafka.common.KafkaClientIdentity;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;

/**
 * Handles Kafka's TxnOffsetCommit request, which a producer sends for {@code
 * sendOffsetsToTransaction} (KIP-447). It passes the consumer offsets to the group coordinator on
 * this node, where they take effect only if the transaction commits.
 */
public final class TxnOffsetCommitRequests {

  /** From this version on, the broker adds the group's partition to the transaction (KIP-890). */
  private static final int FIRST_VERSION_WITH_TRANSACTIONS_V2 = 5;

  /** The first TxnOffsetCommit version that supports the member epoch errors of KIP-848. */
  private static final int FIRST_VERSION_WITH_MEMBER_EPOCH = 6;

  private final BrokerApi broker;
  private final GroupCoordinatorGateway coordinator;

  public TxnOffsetCommitRequests(BrokerApi broker) {
    this.broker = broker;
    this.coordinator = new GroupCoordinatorGateway(broker);
  }

  public void handleTxnOffsetCommit(
      TxnOffsetCommitRequest request,
      KafkaClientIdentity client,
      Consumer<AbstractResponse> respond) {
    var response = new TxnOffsetCommitResponseData();
    Map<CommittedOffset, TxnOffsetCommitResponsePartition> validOffsets = new LinkedHashMap<>();
    TopicResolver topics = new TopicResolver(broker.image());
    for (var topic : request.data().topics()) {
      var topicResponse =
          new TxnOffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
      response.topics().add(topicResponse);
      for (var partitionRequest : topic.partitions()) {
        var result =
            new TxnOffsetCommitResponsePartition()
                .setPartitionIndex(partitionRequest.partitionIndex());
        PartitionId id =
            topics.findPartition(topic.name(), topic.topicId(), partitionRequest.partitionIndex());
        String metadata = Objects.requireNonNullElse(partitionRequest.committedMetadata(), "");
        if (id == null) {
          result.setErrorCode(TopicResolver.unknownPartitionError(topic.name()).code());
        } else if (metadata.length() > GroupOffsetRequests.MAX_METADATA_LENGTH) {
          result.setErrorCode(Errors.OFFSET_METADATA_TOO_LARGE.code());
        } else if (validOffsets.putIfAbsent(
                new CommittedOffset(
                    id,
                    partitionRequest.committedOffset(),
                    partitionRequest.committedLeaderEpoch(),
                    metadata),
                result)
            != null) {
          // The request repeats this entry, and the response already has it.
          continue;
        }
        topicResponse.partitions().add(result);
      }
    }
    commit(
        request,
        List.copyOf(validOffsets.keySet()),
        client,
        code -> {
          validOffsets.values().forEach(it -> it.setErrorCode(code));
          respond.accept(new TxnOffsetCommitResponse(response));
        });
  }

  /**
   * Sends the offsets to the group coordinator, and passes the resulting Kafka error code to the
   * callback.
   */
  private void commit(
      TxnOffsetCommitRequest request,
      List<CommittedOffset> offsets,
      KafkaClientIdentity client,
      Consumer<Short> onErrorCode) {
    TxnOffsetCommitRequestData data = request.data();
    int generation = data.generationIdOrMemberEpoch();
    if (offsets.isEmpty()) {
      onErrorCode.accept(Errors.NONE.code());
      return;
    }

    var commit =
        CommitOffsets.ofKafka(data.groupId(), data.memberId(), generation, offsets)
            .withKafkaSender(
                data.groupInstanceId(), request.version() < FIRST_VERSION_WITH_MEMBER_EPOCH);
    var producer =
        new TransactionalProducer(
                data.transactionalId(),
                data.producerId(),
                data.producerEpoch(),
                request.version() < FIRST_VERSION_WITH_TRANSACTIONS_V2)
            .onConnection(client.connection());
    coordinator.send(
        client.caller(),
        new CommitInTransaction(commit, producer),
        result -> onErrorCode.accept(KafkaErrors.codeOf(result.error(), request)));
  }
}
