package io.tidemark.internal.protocol.replica;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import io.tidemark.common.ErrorCode;
import java.util.List;

/**
 * Lists the idempotent and transactional producers that a partition's leader knows, with their open
 * transactions (KIP-664).
 */
public record DescribeProducersResponse(ErrorCode error, List<ActiveProducer> producers)
    implements ReplicaResponse {
  /**
   * The state of one producer in the partition.
   *
   * @param coordinatorEpoch the coordinator epoch of the producer's last transaction marker; −1 for
   *     none
   * @param openFrom the first offset of the producer's open transaction; −1 for none
   */
  @JsonFormat(shape = JsonFormat.Shape.ARRAY)
  @JsonPropertyOrder({"id", "epoch", "lastSequence", "coordinatorEpoch", "openFrom"})
  public record ActiveProducer(
      long id, short epoch, int lastSequence, int coordinatorEpoch, long openFrom) {}
}
