package io.tidemark.internal.protocol.replica;

import static java.util.concurrent.TimeUnit.MINUTES;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.record.ProducerIds;
import java.util.List;
import java.util.UUID;

/** Requests to a transaction coordinator (KIP-98, KIP-360, KIP-664, KIP-890). */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
@JsonSubTypes({
  @JsonSubTypes.Type(value = TransactionRequest.InitProducer.class, name = "init-producer"),
  @JsonSubTypes.Type(value = TransactionRequest.AddPartitions.class, name = "add-partitions"),
  @JsonSubTypes.Type(value = TransactionRequest.EndTransaction.class, name = "end-transaction"),
  @JsonSubTypes.Type(
      value = TransactionRequest.DescribeTransaction.class,
      name = "describe-transaction"),
  @JsonSubTypes.Type(value = TransactionRequest.ListTransactions.class, name = "list-transactions")
})
public sealed interface TransactionRequest extends Request<TransactionResponse> {
  String transactionalId();

  /** Returns the partition of {@code __transaction_state} whose leader handles this request. */
  default int coordinatorPartition(int partitionCount) {
    return Math.floorMod(transactionalId().hashCode(), partitionCount);
  }

  /** Returns the permission that the sender of this request needs. */
  default RequiredPermission requiredPermission() {
    return RequiredPermission.transactionalId(Operation.WRITE, transactionalId());
  }

  @Override
  default TransactionResponse errorResponse(ErrorCode error, String reason) {
    return new TransactionResponse.Failed(error, reason);
  }

  /**
   * Fences all earlier producers with this transactional ID, and aborts their open transaction.
   *
   * @param producer has the producer ID −1 for a new instance. Otherwise an existing instance asks
   *     for its next epoch
   * @param instance lets the coordinator recognize a retry of this request
   * @param owner describes this instance in the errors that the fenced producers receive
   * @param principal a hash of the client's principal, which the broker sets
   */
  record InitProducer(
      TransactionalProducer producer, int timeoutMs, UUID instance, String owner, int principal)
      implements TransactionRequest {
    public static final int MAX_TIMEOUT_MS = (int) MINUTES.toMillis(15);

    public InitProducer(
        TransactionalProducer producer, int timeoutMs, UUID instance, String owner) {
      this(producer, timeoutMs, instance, owner, ProducerIds.NO_PRINCIPAL);
    }

    public InitProducer withPrincipal(int principalHash) {
      return new InitProducer(producer, timeoutMs, instance, owner, principalHash);
    }

    @Override
    public String transactionalId() {
      return producer.transactionalId();
    }
  }

  /**
   * Adds partitions to the open transaction, or opens one. Only brokers may send it, after they
   * have authorized the write.
   *
   * @param verifyOnly whether only to check that the partitions are part of the transaction
   */
  record AddPartitions(
      TransactionalProducer producer, List<PartitionId> partitions, boolean verifyOnly)
      implements TransactionRequest {
    /**
     * Creates the request that a partition's leader sends before it appends a transaction's first
     * batch. For a Kafka client from before KIP-890, which adds its partitions itself, the request
     * only verifies that.
     */
    public static AddPartitions forFirstWrite(
        TransactionalProducer producer, PartitionId partition) {
      return new AddPartitions(producer, List.of(partition), producer.legacy());
    }

    @Override
    public String transactionalId() {
      return producer.transactionalId();
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.CLUSTER_ACTION;
    }
  }

  /**
   * Commits or aborts the open transaction. The coordinator responds when the decision is durable,
   * before the markers are written.
   */
  record EndTransaction(TransactionalProducer producer, boolean commit)
      implements TransactionRequest {
    @Override
    public String transactionalId() {
      return producer.transactionalId();
    }
  }

  record DescribeTransaction(String transactionalId) implements TransactionRequest {
    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.transactionalId(Operation.DESCRIBE, transactionalId);
    }
  }

  /**
   * Describes all transactional IDs in one partition of the internal topic. Only brokers may send
   * this request.
   */
  record ListTransactions(int partition) implements TransactionRequest {
    @Override
    public String transactionalId() {
      return "";
    }

    @Override
    public int coordinatorPartition(int partitionCount) {
      return partition;
    }

    @Override
    public RequiredPermission requiredPermission() {
      return RequiredPermission.CLUSTER_ACTION;
    }
  }
}
