package io.tidemark.client.internal.core.consumer;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;

/**
 * The operation that a {@link ReaderCore} is currently performing on its partition: a fetch, an
 * offset lookup or a deletion of records. It is kept so that the request can be built again for a
 * retry or a new leader.
 */
sealed interface PendingRead {
  record Fetch(long offset, int lastEpoch, int maxBytes, FetchWait waiting) implements PendingRead {
    /**
     * Truncates a response at the first gap between its batches. A gap at the requested offset
     * becomes a storage error, because this replica has lost records that other replicas may still
     * have.
     */
    FetchResponse truncateAtGap(FetchResponse response) {
      ByteBuffer contiguous = RecordBatches.upToGap(response.records(), offset);
      FetchResponse.CurrentLeader leader = response.currentLeader();
      if (contiguous.remaining() == response.records().remaining()) {
        return response;
      }
      if (contiguous.hasRemaining()) {
        return response.withRecords(contiguous);
      }
      return FetchResponse.failed(
          ErrorCode.KAFKA_STORAGE_ERROR, leader.leaderId(), leader.leaderEpoch());
    }
  }

  record OffsetLookup(Position position, long timestamp) implements PendingRead {}

  record Deletion(long offset) implements PendingRead {}
}
