package io.tidemark.internal.kafka.partition;

import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.EpochEndOffset;
import org.apache.kafka.common.message.FetchResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Pairs one partition's entry in a Kafka Fetch request with its entry in the response, which {@link
 * FetchOperation} fills in with the result from the replica.
 *
 * @param response the mutable entry of the response
 */
record PartitionFetch(PartitionId id, FetchPartition request, PartitionData response) {

  /** The first Fetch version that reports the current leader and diverging epochs (KIP-595). */
  private static final int FIRST_VERSION_WITH_CURRENT_LEADER = 12;

  /**
   * Fills in this partition's response entry from the replica's response, with the fields that the
   * client's Fetch version supports.
   */
  void fillResponse(FetchResponse fetched, short version) {
    response
        .setErrorCode(KafkaErrors.codeOf(fetched.error()))
        .setHighWatermark(fetched.highWatermark())
        .setLastStableOffset(fetched.lastStableOffset())
        .setLogStartOffset(fetched.logStartOffset())
        .setAbortedTransactions(
            fetched.abortedTransactions().stream()
                .map(
                    aborted ->
                        new FetchResponseData.AbortedTransaction()
                            .setProducerId(aborted.producerId())
                            .setFirstOffset(aborted.firstOffset()))
                .toList())
        .setPreferredReadReplica(fetched.preferredReadReplica())
        .setRecords(
            fetched.regions().isEmpty()
                ? MemoryRecords.readableRecords(fetched.records())
                : new FileRegionRecords(fetched.regions()));
    if (version < FIRST_VERSION_WITH_CURRENT_LEADER) {
      return;
    }
    if (fetched.diverging() != null) {
      response.setDivergingEpoch(
          new EpochEndOffset()
              .setEpoch(fetched.diverging().epoch())
              .setEndOffset(fetched.diverging().endOffset()));
    }
    if (response.errorCode() != Errors.NONE.code()) {
      CurrentLeader leader = fetched.currentLeader();
      response.setCurrentLeader(
          new LeaderIdAndEpoch()
              .setLeaderId(leader.leaderId())
              .setLeaderEpoch(leader.leaderEpoch()));
    }
  }
}
