package io.tidemark.internal.protocol.replica;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.record.TransactionMarker;

/**
 * A transaction coordinator's request to a partition's leader to append the commit or abort marker
 * that ends a transaction in that partition. The leader responds when the marker is below the high
 * watermark.
 *
 * @param legacy whether the marker has the same producer epoch as its transaction, as for Kafka
 *     clients from before KIP-890. Otherwise, the marker has the next higher epoch
 */
public record WriteMarkerRequest(PartitionId partition, TransactionMarker marker, boolean legacy)
    implements ReplicaRequest<ProduceResponse> {
  /** Returns whether the marker may end a transaction of this producer epoch (KIP-890). */
  public boolean mayEndTransactionOf(short producerEpoch) {
    return marker.producerEpoch() > producerEpoch
        || (legacy && marker.producerEpoch() == producerEpoch);
  }

  @Override
  public int leaderEpoch() {
    return -1;
  }

  @Override
  public ProduceResponse errorResponse(ErrorCode error, CurrentLeader leader, String reason) {
    return ProduceResponse.failed(error, leader.leaderId(), leader.leaderEpoch(), reason);
  }
}
