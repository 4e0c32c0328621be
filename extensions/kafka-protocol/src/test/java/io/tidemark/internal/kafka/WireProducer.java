package io.tidemark.internal.kafka;

import static io.tidemark.internal.kafka.Coordinators.sendUntilReady;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A transactional producer that sends any request in any state. Methods return error codes. */
final class WireProducer {
  /** A client may have repeated an unanswered request before it gave the connection up. */
  private static final int DELAYED_COPIES = 3;

  private final String name = ThreeBrokers.uniqueName();
  private final Node coordinator;

  /** Whether it uses the versions from before KIP-890. */
  final boolean legacy;

  long id = -1;
  short epoch = -1;
  int sequence;

  /**
   * Whether requests arrive on connections that the producer has abandoned, and are not retried.
   */
  boolean isDelayed;

  WireProducer(Coordinators coordinators, boolean legacy) {
    this.coordinator = coordinators.ofTransaction(name);
    this.legacy = legacy;
  }

  int init(int timeoutMs) {
    var request =
        new InitProducerIdRequestData()
            .setTransactionalId(name)
            .setProducerId(id)
            .setProducerEpoch(epoch)
            .setTransactionTimeoutMs(timeoutMs);
    var response =
        sendUntilReady(coordinator, request, legacy ? 3 : 5, InitProducerIdResponseData::errorCode);
    id = response.producerId();
    epoch = response.producerEpoch();
    return response.errorCode();
  }

  /** Sends the first request of a new producer with the same transactional ID. */
  int initAgain() {
    var request =
        new InitProducerIdRequestData().setTransactionalId(name).setTransactionTimeoutMs(60_000);
    return errorOf(coordinator, request, legacy ? 3 : 5, InitProducerIdResponseData::errorCode);
  }

  int addPartition(String topic) {
    var request =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(name)
            .setV3AndBelowProducerId(id)
            .setV3AndBelowProducerEpoch(epoch);
    request
        .v3AndBelowTopics()
        .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(List.of(0)));
    return errorOf(
        coordinator,
        request,
        legacy ? 1 : 3,
        (AddPartitionsToTxnResponseData it) ->
            it.resultsByTopicV3AndBelow()
                .find(topic)
                .resultsByPartition()
                .find(0)
                .partitionErrorCode());
  }

  int addOffsets(String group) {
    var request =
        new AddOffsetsToTxnRequestData()
            .setTransactionalId(name)
            .setProducerId(id)
            .setProducerEpoch(epoch)
            .setGroupId(group);
    return errorOf(coordinator, request, legacy ? 1 : 4, AddOffsetsToTxnResponseData::errorCode);
  }

  int produce(Node leader, String topic, int version) {
    var records =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE,
            id,
            epoch,
            sequence,
            new SimpleRecord(System.currentTimeMillis(), new byte[1]));
    var request =
        new ProduceRequestData().setTransactionalId(name).setAcks((short) -1).setTimeoutMs(30_000);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(topic)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
    return errorOf(
        leader,
        request,
        version,
        (ProduceResponseData it) ->
            it.responses().iterator().next().partitionResponses().get(0).errorCode());
  }

  int commitOffsets(Node ofGroup, TxnOffsetCommitRequestData request, int version) {
    request.setTransactionalId(name).setProducerId(id).setProducerEpoch(epoch);
    return errorOf(
        ofGroup,
        request,
        version,
        (TxnOffsetCommitResponseData it) -> it.topics().get(0).partitions().get(0).errorCode());
  }

  int end(boolean commit) {
    var request =
        new EndTxnRequestData()
            .setTransactionalId(name)
            .setProducerId(id)
            .setProducerEpoch(epoch)
            .setCommitted(commit);
    return errorOf(coordinator, request, legacy ? 3 : 5, EndTxnResponseData::errorCode);
  }

  private <T extends ApiMessage> int errorOf(
      Node node, ApiMessage request, int version, ToIntFunction<T> error) {
    if (!isDelayed) {
      return Coordinators.errorOf(node, request, version, error);
    }
    try (var connection = new WireConnection(node)) {
      return error.applyAsInt(connection.sendCopies(request, version, DELAYED_COPIES));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Waits for the state, and takes the coordinator's epoch. */
  void await(String state) {
    var request = new DescribeTransactionsRequestData().setTransactionalIds(List.of(name));
    ThreeBrokers.until(
        () -> {
          DescribeTransactionsResponseData response =
              ThreeBrokers.sendRequest(coordinator, request, 0);
          epoch = response.transactionStates().get(0).producerEpoch();
          return response.transactionStates().get(0).transactionState().equals(state);
        });
  }
}
