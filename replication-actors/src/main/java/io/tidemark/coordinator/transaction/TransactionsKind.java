package io.tidemark.coordinator.transaction;

import io.tidemark.common.ErrorCode;
import io.tidemark.coordinator.Coordinator;
import io.tidemark.coordinator.CoordinatorKind;
import io.tidemark.coordinator.CoordinatorSettings;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.TopicName;
import io.tidemark.protocol.TransactionRequest;
import io.tidemark.protocol.TransactionResponse;

/** The coordinators of transactions. */
public record TransactionsKind(CoordinatorSettings settings)
    implements CoordinatorKind<TransactionRequest, TransactionResponse, TransactionRecord> {
  @Override
  public String topic() {
    return TopicName.TRANSACTIONS;
  }

  @Override
  public int partitionOf(TransactionRequest request, int partitions) {
    return request.partitionOf(partitions);
  }

  @Override
  public Coordinator<TransactionRequest, TransactionResponse, TransactionRecord> create(
      PartitionId partition, int leaderEpoch) {
    return TransactionCoordinator.create(leaderEpoch, settings);
  }

  @Override
  public TransactionResponse refused(ErrorCode error, String reason) {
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
