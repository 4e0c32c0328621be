package io.tidemark.internal.kafka.group;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.GroupCoordinatorGateway;
import io.tidemark.internal.kafka.common.TopicResolver;
import io.tidemark.internal.kafka.common.TransactionCoordinatorGateway;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.group.CommittedOffset;
import io.tidemark.internal.protocol.group.GroupRequest.CommitInTransaction;
import io.tidemark.internal.protocol.group.GroupRequest.CommitOffsets;
import io.tidemark.internal.security.Caller;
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
  /** The first TxnOffsetCommit version that supports the error TRANSACTION_ABORTABLE (KIP-890). */
  private static final int ABORTABLE_VERSION = 4;

  /** From this version on, the broker adds the group's partition to the transaction (KIP-890). */
  private static final int BROKER_ADDS_VERSION = 5;

  /** The first TxnOffsetCommit version that supports the member epoch errors of KIP-848. */
  private static final int MEMBER_EPOCH_VERSION = 6;

  private final BrokerApi broker;
  private final GroupCoordinatorGateway groups;

  public TxnOffsetCommitRequests(BrokerApi broker) {
    this.broker = broker;
    this.groups = new GroupCoordinatorGateway(broker);
  }

  public void answer(
      TxnOffsetCommitRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    var response = new TxnOffsetCommitResponseData();
    Map<CommittedOffset, TxnOffsetCommitResponsePartition> valid = new LinkedHashMap<>();
    TopicResolver topics = new TopicResolver(broker.image());
    for (var topic : request.data().topics()) {
      var topicResponse =
          new TxnOffsetCommitResponseTopic().setName(topic.name()).setTopicId(topic.topicId());
      response.topics().add(topicResponse);
      for (var each : topic.partitions()) {
        var result =
            new TxnOffsetCommitResponsePartition().setPartitionIndex(each.partitionIndex());
        PartitionId id = topics.partition(topic.name(), topic.topicId(), each.partitionIndex());
        String metadata = Objects.requireNonNullElse(each.committedMetadata(), "");
        if (id == null) {
          result.setErrorCode(TopicResolver.unknown(topic.name()).code());
        } else if (metadata.length() > GroupOffsetRequests.MAX_METADATA_LENGTH) {
          result.setErrorCode(Errors.OFFSET_METADATA_TOO_LARGE.code());
        } else if (valid.putIfAbsent(
                new CommittedOffset(
                    id, each.committedOffset(), each.committedLeaderEpoch(), metadata),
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
        List.copyOf(valid.keySet()),
        caller,
        code -> {
          valid.values().forEach(it -> it.setErrorCode(code));
          answer.accept(new TxnOffsetCommitResponse(response));
        });
  }

  /** Sends the offsets to the group coordinator, and passes the resulting Kafka error code to the callback. */
  private void commit(
      TxnOffsetCommitRequest request,
      List<CommittedOffset> offsets,
      Caller caller,
      Consumer<Short> reply) {
    TxnOffsetCommitRequestData data = request.data();
    int generation = data.generationIdOrMemberEpoch();
    if (offsets.isEmpty()) {
      reply.accept(Errors.NONE.code());
      return;
    }

    var commit =
        CommitOffsets.ofKafka(data.groupId(), data.memberId(), generation, offsets)
            .sentBy(data.groupInstanceId(), request.version() < MEMBER_EPOCH_VERSION);
    var producer =
        new TransactionalProducer(
            data.transactionalId(),
            data.producerId(),
            data.producerEpoch(),
            request.version() < BROKER_ADDS_VERSION);
    groups.ask(
        caller,
        new CommitInTransaction(commit, producer),
        done ->
            reply.accept(
                TransactionCoordinatorGateway.codeOfWrite(
                    done.error(), request.version() >= ABORTABLE_VERSION)));
  }
}
