package io.tidemark.internal.protocol.replica;

import io.tidemark.common.Acl.Operation;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import java.util.UUID;

/**
 * A follower's or consumer's request for one partition's records from an offset onwards (KIP-74,
 * KIP-101, KIP-320, KIP-903). A follower's fetch is also its acknowledgement and its heartbeat.
 *
 * @param replicaId the follower's broker ID; {@link #CONSUMER} for a consumer
 * @param brokerEpoch the number that the controller assigned to the follower's broker when it last
 *     registered; −1 for a consumer or a quorum member
 * @param directoryId the ID of the sender's storage directory if it fetches the metadata log
 *     (KIP-853); null otherwise
 * @param maxWaitMs how long to wait for minBytes; 0 for an immediate answer
 * @param minBytes minimum number of bytes for an answer before maxWaitMs. 0 means that a newer high
 *     watermark alone is enough, which a follower uses while clients are waiting to read from that
 *     follower
 * @param leaderEpoch the leader epoch that the sender knows; −1 for none
 * @param fetchOffset offset of the first requested record
 * @param ackOffset the follower's durable log end offset, at most fetchOffset; −1 for a consumer
 * @param lastFetchedEpoch epoch of the record before fetchOffset; −1 when unknown
 * @param logStartOffset the follower's log start offset; −1 for a consumer
 * @param maxBytes maximum size of the records; the first batch may exceed it; 0 requests only
 *     offsets
 * @param highWatermark the high watermark that the follower knows, so that the leader can send a
 *     newer one immediately; −1 for a consumer
 * @param rack the consumer's rack, so that the leader can propose a closer replica (KIP-392); empty
 *     to read from the leader, and for a follower
 * @param zeroCopy whether the response may refer to file ranges ({@link FetchResponse#regions})
 *     instead of containing the records. The receiving broker sets this flag, which is not part of
 *     the wire format
 * @param untilRecord whether the response may exceed maxBytes until it contains a record, because
 *     some Kafka clients hang on batches that compaction has emptied. The broker sets this flag for
 *     Kafka clients, and it is not part of the wire format
 */
public record FetchRequest(
    int replicaId,
    long brokerEpoch,
    UUID directoryId,
    int maxWaitMs,
    int minBytes,
    PartitionId partition,
    int leaderEpoch,
    long fetchOffset,
    long ackOffset,
    int lastFetchedEpoch,
    long logStartOffset,
    int maxBytes,
    long highWatermark,
    String rack,
    IsolationLevel isolation,
    boolean zeroCopy,
    boolean untilRecord)
    implements ReplicaRequest<FetchResponse> {

  public static final int CONSUMER = -1;

  /** How long the fetch of an idle follower that is in sync waits at its leader, in ms. */
  public static final int PARKED_WAIT_MS = 300_000;

  /** Creates a request that also reads the records of open and aborted transactions. */
  public FetchRequest(
      int replicaId,
      long brokerEpoch,
      UUID directoryId,
      int maxWaitMs,
      int minBytes,
      PartitionId partition,
      int leaderEpoch,
      long fetchOffset,
      long ackOffset,
      int lastFetchedEpoch,
      long logStartOffset,
      int maxBytes,
      long highWatermark,
      String rack) {
    this(
        replicaId,
        brokerEpoch,
        directoryId,
        maxWaitMs,
        minBytes,
        partition,
        leaderEpoch,
        fetchOffset,
        ackOffset,
        lastFetchedEpoch,
        logStartOffset,
        maxBytes,
        highWatermark,
        rack,
        IsolationLevel.READ_UNCOMMITTED,
        false,
        false);
  }

  /** Creates a reader's request. Readers are not replicas and acknowledge nothing. */
  public static FetchRequest reader(
      PartitionId partition, int leaderEpoch, long offset, int maxWaitMs, int maxBytes) {
    return new FetchRequest(
        CONSUMER,
        -1,
        null,
        maxWaitMs,
        1,
        partition,
        leaderEpoch,
        offset,
        -1,
        -1,
        -1,
        maxBytes,
        -1,
        "");
  }

  /** Returns the same request for a reader that prefers a replica in its own rack. */
  public FetchRequest in(String readersRack) {
    return with(lastFetchedEpoch, readersRack, isolation, zeroCopy);
  }

  /** Returns the same request for a reader whose last record has this epoch (KIP-320). */
  public FetchRequest after(int epoch) {
    return with(epoch, rack, isolation, zeroCopy);
  }

  public FetchRequest with(IsolationLevel level) {
    return with(lastFetchedEpoch, rack, level, zeroCopy);
  }

  public FetchRequest withZeroCopy() {
    return with(lastFetchedEpoch, rack, isolation, true);
  }

  private FetchRequest with(int epoch, String readersRack, IsolationLevel level, boolean inFiles) {
    return new FetchRequest(
        replicaId,
        brokerEpoch,
        directoryId,
        maxWaitMs,
        minBytes,
        partition,
        leaderEpoch,
        fetchOffset,
        ackOffset,
        epoch,
        logStartOffset,
        maxBytes,
        highWatermark,
        readersRack,
        level,
        inFiles,
        untilRecord);
  }

  public boolean readsCommitted() {
    return isolation == IsolationLevel.READ_COMMITTED;
  }

  public boolean isFromReplica() {
    return replicaId >= 0;
  }

  /** Returns whether it is an idle follower's fetch, which waits for minutes. */
  public boolean isParked() {
    return isFromReplica() && maxWaitMs == PARKED_WAIT_MS;
  }

  /** For a follower's fetch: whether readers wait at that follower. */
  public boolean hasReaders() {
    return minBytes == 0;
  }

  @Override
  public RequiredPermission access(String topic) {
    return isFromReplica()
        ? RequiredPermission.CLUSTER_ACTION
        : RequiredPermission.topic(Operation.READ, topic);
  }

  @Override
  public FetchResponse refused(
      ErrorCode error, FetchResponse.CurrentLeader currentLeader, String reason) {
    return FetchResponse.failed(error, currentLeader.leaderId(), currentLeader.leaderEpoch());
  }
}
