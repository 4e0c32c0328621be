package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acks;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TransactionalProducer;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Asks a partition's leader to append record batches to its log.
 *
 * @param leaderEpoch the only leader epoch in which the records may be written, or −1 for any.
 *     Group and transaction coordinators set it, so that a replaced coordinator cannot write
 *     outdated decisions
 * @param acks when the leader acknowledges the write
 * @param batches whole batches in Kafka's v2 format, with base offset 0. The leader copies them
 *     unless {@code received} is set
 * @param transaction the producer of a transactional batch; null otherwise
 * @param checked whether the broker's network layer has already validated the batch. It is not part
 *     of the wire format
 * @param received whether the batches are in a network buffer that only this request uses, so that
 *     the leader may modify and keep the buffer
 * @param expectedOffset the only offset at which the batch may be appended, or {@link #ANY_OFFSET}.
 *     A writer on the leader's own node sets it if the batch depends on an earlier one that may
 *     still be rejected. It is not part of the wire format
 */
public record ProduceRequest(
    PartitionId partition,
    int leaderEpoch,
    Acks acks,
    ByteBuffer batches,
    @Nullable TransactionalProducer transaction,
    boolean checked,
    boolean received,
    long expectedOffset)
    implements ReplicaRequest<ProduceResponse> {

  public static final long ANY_OFFSET = -1;

  public ProduceRequest(
      PartitionId partition,
      int leaderEpoch,
      Acks acks,
      ByteBuffer batches,
      @Nullable TransactionalProducer transaction) {
    this(
        partition,
        leaderEpoch,
        acks,
        batches,
        transaction,
        /* checked= */ false,
        /* received= */ false,
        ANY_OFFSET);
  }

  /** Creates a request that is not part of a transaction. */
  public ProduceRequest(PartitionId partition, int leaderEpoch, Acks acks, ByteBuffer batches) {
    this(partition, leaderEpoch, acks, batches, null);
  }

  /** Creates a request that is not part of a transaction, and is valid in any leader epoch. */
  public ProduceRequest(PartitionId partition, Acks acks, ByteBuffer batches) {
    this(partition, -1, acks, batches);
  }

  /**
   * Returns a copy with a batch that is already validated, so the leader need not validate it
   * again.
   */
  public ProduceRequest withValidatedBatch(ByteBuffer batch) {
    return new ProduceRequest(
        partition,
        leaderEpoch,
        acks,
        batch,
        transaction,
        /* checked= */ true,
        /* received= */ false,
        expectedOffset);
  }

  /** Returns a copy whose batches are in a network buffer that the leader may modify and keep. */
  public ProduceRequest withReceivedBatches(ByteBuffer frame) {
    return new ProduceRequest(
        partition,
        leaderEpoch,
        acks,
        frame,
        transaction,
        /* checked= */ false,
        /* received= */ true,
        expectedOffset);
  }

  public ProduceRequest withExpectedOffset(long offset) {
    return new ProduceRequest(
        partition, leaderEpoch, acks, batches, transaction, checked, received, offset);
  }

  public boolean mayAppendAt(long offset) {
    return expectedOffset == ANY_OFFSET || expectedOffset == offset;
  }

  @Override
  public RequiredPermission requiredPermission(String topic) {
    return RequiredPermission.topic(Operation.WRITE, topic);
  }

  @Override
  public ProduceResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return ProduceResponse.failed(
        error, currentLeader.leaderId(), currentLeader.leaderEpoch(), reason);
  }
}
