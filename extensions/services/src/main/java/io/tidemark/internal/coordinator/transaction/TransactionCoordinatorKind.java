package io.tidemark.internal.coordinator.transaction;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.coordinator.Coordinator;
import io.tidemark.internal.coordinator.CoordinatorKind;
import io.tidemark.internal.coordinator.CoordinatorSettings;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.TransactionRequest;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Tells a broker's coordinator runtime how to run {@link TransactionCoordinator}: which internal
 * topic stores the transactions, which partition handles a request, and how records are encoded.
 */
public record TransactionCoordinatorKind(CoordinatorSettings settings)
    implements CoordinatorKind<TransactionRequest, TransactionResponse, TransactionRecord> {
  @Override
  public String topic() {
    return TopicName.TRANSACTIONS;
  }

  @Override
  public boolean route(
      Request<?> request,
      Consumer<Response> respond,
      BiConsumer<TransactionRequest, Consumer<TransactionResponse>> coordinator) {
    if (request instanceof CoordinatorRequest envelope) {
      coordinator.accept(envelope.body(), respond::accept);
      return true;
    }
    return false;
  }

  @Override
  public Optional<Function<TopicImage, ReplicaRequest<?>>> forwardingFunction(Request<?> request) {
    return request instanceof TransactionRequest body
        ? Optional.of(topic -> addressToCoordinator(body, topic))
        : Optional.empty();
  }

  /**
   * Wraps a request for the partition of the transactions topic whose coordinator must handle it.
   */
  private CoordinatorRequest addressToCoordinator(TransactionRequest body, TopicImage topic) {
    return new CoordinatorRequest(
        new PartitionId(topic.id(), partitionOf(body, topic.partitions())), body);
  }

  @Override
  public int partitionOf(TransactionRequest request, int partitions) {
    return request.coordinatorPartition(partitions);
  }

  @Override
  public Coordinator<TransactionRequest, TransactionResponse, TransactionRecord> create(
      PartitionId partition, int leaderEpoch, int maxBatchBytes) {
    return TransactionCoordinator.create(leaderEpoch, settings.limitedToBatchSize(maxBatchBytes));
  }

  @Override
  public TransactionResponse errorResponse(ErrorCode error, String reason) {
    return new TransactionResponse.Failed(error, reason);
  }

  @Override
  public byte[] encode(TransactionRecord record) {
    return TransactionRecord.CODEC.encode(record);
  }

  @Override
  public TransactionRecord decode(byte[] bytes) {
    return TransactionRecord.CODEC.decode(bytes);
  }
}
