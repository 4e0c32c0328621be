package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import java.util.concurrent.TimeUnit;

/**
 * A follower's or consumer's request for one partition's records from an offset onwards (KIP-74,
 * KIP-101, KIP-320, KIP-903). A follower's fetch is also its acknowledgement and its heartbeat.
 *
 * @param fetcher who fetches, with the fields that only a follower or only a consumer has
 * @param leaderEpoch the leader epoch that the sender knows; −1 for none
 * @param fetchOffset offset of the first requested record
 * @param lastFetchedEpoch epoch of the record before fetchOffset; −1 when unknown
 * @param maxWaitMs how long to wait for minBytes
 * @param minBytes how many new bytes end the wait before maxWaitMs
 * @param maxBytes maximum size of the records; the first batch may exceed it
 */
public record FetchRequest(
    Fetcher fetcher,
    PartitionId partition,
    int leaderEpoch,
    long fetchOffset,
    int lastFetchedEpoch,
    int maxWaitMs,
    int minBytes,
    int maxBytes)
    implements ReplicaRequest<FetchResponse> {

  /** The maximum wait that a follower requests when it parks its fetch. */
  public static final int PARKED_WAIT_MS = (int) TimeUnit.MINUTES.toMillis(5);

  /**
   * Creates a request whose wait ends with the first record, and that has no last fetched epoch.
   */
  public static FetchRequest of(
      Fetcher fetcher,
      PartitionId partition,
      int leaderEpoch,
      long offset,
      int maxWaitMs,
      int maxBytes) {
    return new FetchRequest(
        fetcher,
        partition,
        leaderEpoch,
        offset,
        /* lastFetchedEpoch= */ -1,
        maxWaitMs,
        /* minBytes= */ 1,
        maxBytes);
  }

  /** Creates a request of the {@linkplain Fetcher.Consumer#DEFAULT default consumer}. */
  public static FetchRequest forConsumer(
      PartitionId partition, int leaderEpoch, long offset, int maxWaitMs, int maxBytes) {
    return of(Fetcher.Consumer.DEFAULT, partition, leaderEpoch, offset, maxWaitMs, maxBytes);
  }

  /** Returns the same request for a sender whose last record has this epoch (KIP-320). */
  public FetchRequest withLastFetchedEpoch(int epoch) {
    return new FetchRequest(
        fetcher, partition, leaderEpoch, fetchOffset, epoch, maxWaitMs, minBytes, maxBytes);
  }

  public FetchRequest withMinBytes(int bytes) {
    return new FetchRequest(
        fetcher, partition, leaderEpoch, fetchOffset, lastFetchedEpoch, maxWaitMs, bytes, maxBytes);
  }

  public FetchRequest withFetcher(Fetcher sender) {
    return new FetchRequest(
        sender,
        partition,
        leaderEpoch,
        fetchOffset,
        lastFetchedEpoch,
        maxWaitMs,
        minBytes,
        maxBytes);
  }

  /** Returns whether this is an idle follower's fetch, which waits at the leader for minutes. */
  public boolean isParked() {
    return fetcher instanceof Fetcher.Follower follower && follower.parked();
  }

  @Override
  public RequiredPermission requiredPermission(String topic) {
    return fetcher instanceof Fetcher.Follower
        ? RequiredPermission.CLUSTER_ACTION
        : RequiredPermission.topic(Operation.READ, topic);
  }

  @Override
  public FetchResponse errorResponse(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return FetchResponse.failed(error, currentLeader.leaderId(), currentLeader.leaderEpoch());
  }
}
