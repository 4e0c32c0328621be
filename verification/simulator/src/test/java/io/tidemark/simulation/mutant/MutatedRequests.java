package io.tidemark.simulation.mutant;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.FetchProducerIdsRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;

/**
 * Copies requests to replicas with another partition or without the last fetched epoch. The
 * simulator's deliberate bugs use these copies to bypass the replica's check of that field.
 */
final class MutatedRequests {
  private MutatedRequests() {}

  static FetchRequest withoutLastEpoch(FetchRequest request) {
    return copy(request, request.partition(), -1);
  }

  static ReplicaRequest<?> to(PartitionId partition, ReplicaRequest<?> request) {
    if (request instanceof FetchRequest r) {
      return copy(r, partition, r.lastFetchedEpoch());
    } else if (request instanceof ProduceRequest r) {
      return new ProduceRequest(partition, r.leaderEpoch(), r.acks(), r.batches());
    } else if (request instanceof OffsetsForLeaderEpochRequest r) {
      return new OffsetsForLeaderEpochRequest(partition, r.leaderEpoch(), r.epoch());
    } else if (request instanceof ConfirmEpochRequest r) {
      return new ConfirmEpochRequest(partition, r.leaderEpoch());
    } else if (request instanceof WakeFollowerRequest r) {
      return new WakeFollowerRequest(partition, r.leaderEpoch());
    } else if (request instanceof FetchProducerIdsRequest r) {
      return new FetchProducerIdsRequest(partition, r.leaderEpoch());
    } else if (request instanceof ListOffsetsRequest r) {
      return new ListOffsetsRequest(partition, r.leaderEpoch(), r.position(), r.timestamp());
    }
    return request;
  }

  private static FetchRequest copy(FetchRequest r, PartitionId partition, int lastFetchedEpoch) {
    return new FetchRequest(
        r.fetcher(),
        partition,
        r.leaderEpoch(),
        r.fetchOffset(),
        lastFetchedEpoch,
        r.maxWaitMs(),
        r.minBytes(),
        r.maxBytes());
  }
}
