package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acks;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TransactionalProducer;
import java.nio.ByteBuffer;

/**
 * Appends records to a partition.
 *
 * @param leaderEpoch the only leader epoch in which the records may be written; −1 for any. A
 *     coordinator sets it, because its decisions are valid only in their epoch
 * @param acks the condition for the answer
 * @param batches whole v2 batches with base offset 0; the leader copies them, unless they were
 *     received
 * @param transaction the producer of a transactional batch; null otherwise
 * @param checked whether a port of the leader's process has validated the batch. It is not part of
 *     the wire format
 * @param received whether the batches are in a received frame that only this request uses. The
 *     leader may then change and keep them
 */
public record ProduceRequest(
    PartitionId partition,
    int leaderEpoch,
    Acks acks,
    ByteBuffer batches,
    TransactionalProducer transaction,
    boolean checked,
    boolean received)
    implements ReplicaRequest<ProduceResponse> {

  public ProduceRequest(
      PartitionId partition,
      int leaderEpoch,
      Acks acks,
      ByteBuffer batches,
      TransactionalProducer transaction) {
    this(partition, leaderEpoch, acks, batches, transaction, false, false);
  }

  /** A request outside of transactions. */
  public ProduceRequest(PartitionId partition, int leaderEpoch, Acks acks, ByteBuffer batches) {
    this(partition, leaderEpoch, acks, batches, null);
  }

  /** A request for any epoch. */
  public ProduceRequest(PartitionId partition, Acks acks, ByteBuffer batches) {
    this(partition, -1, acks, batches);
  }

  public ProduceRequest withChecked(ByteBuffer batch) {
    return new ProduceRequest(partition, leaderEpoch, acks, batch, transaction, true, false);
  }

  public ProduceRequest withBatches(ByteBuffer others) {
    return new ProduceRequest(partition, leaderEpoch, acks, others, transaction);
  }

  public ProduceRequest withReceived(ByteBuffer frame) {
    return new ProduceRequest(partition, leaderEpoch, acks, frame, transaction, false, true);
  }

  @Override
  public RequiredPermission access(String topic) {
    return RequiredPermission.topic(Operation.WRITE, topic);
  }

  @Override
  public ProduceResponse refused(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return ProduceResponse.failed(
        error, currentLeader.leaderId(), currentLeader.leaderEpoch(), reason);
  }
}
