package io.tidemark.internal.partition;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.LogResponses;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.ReplicaWait;
import io.tidemark.internal.replication.ReplicaWait.Stage;
import io.tidemark.internal.replication.follower.FollowerCore;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The follower role of a partition replica during one leader epoch. {@link FollowerCore}, which the
 * controller quorum also uses, copies the leader's log. This class adds what only partitions need:
 * it enables throttling while the replica is out of sync, serves consumers that read from this
 * follower (KIP-392), and pauses copying while less than {@code tidemark.storage.min-free-space} is
 * free on the disk. Tidemark's internal topics are exempt from that pause until only the space that
 * the node reserves for snapshots and deletions is left.
 */
final class PartitionFollowerRole implements ReplicaRole.Active {
  private static final long FULL_DISK_PAUSE_NANOS = SECONDS.toNanos(1);

  /**
   * How long a client counts as waiting after its last fetch. Idle clients fetch again within half
   * a second, busy ones less often.
   */
  private static final long CLIENT_PRESENCE_NANOS = SECONDS.toNanos(5);

  /** Bridges the moment between the response to a waiting fetch and the next fetch. */
  private static final long REFETCH_NANOS = MILLISECONDS.toNanos(50);

  private final FollowerCore follower;
  private final LogWriter writer;
  private final ReplicationThrottle throttle;
  private final DelayedFollowerReads consumerFetches = new DelayedFollowerReads();
  private final Supplier<ReplicaInput.DiskSpace> disk;
  private boolean isInternal;

  /**
   * A fetch response whose records were dropped because the disk is nearly full. The rest of it is
   * processed at {@link #delayedUntilNanos}.
   */
  private ReplicaInput.@Nullable ResponseReceived delayedResponse;

  private long delayedUntilNanos = NEVER;

  PartitionFollowerRole(
      FollowerCore follower,
      LogWriter writer,
      ReplicationThrottle throttle,
      Supplier<ReplicaInput.DiskSpace> disk) {
    this.disk = disk;
    this.follower = follower;
    this.writer = writer;
    this.throttle = throttle;
  }

  /** Applies the partition's metadata, and sends the first fetch. */
  void start(PartitionView view, ReplicaStep step) {
    handleViewChange(view, step);
    follower.start(step);
  }

  /** Serves a consumer's fetch from this follower's committed records (KIP-392). */
  void handleConsumerFetch(
      ReplicaInput.RequestReceived received,
      FetchRequest request,
      Fetcher.Consumer consumer,
      ReplicaStep step) {
    if (!received.internal()) {
      follower.expectConsumersUntil(step.now() + CLIENT_PRESENCE_NANOS, step);
    }
    consumerFetches.handleFetch(
        received.token(), request, consumer, emptyResponse(), writer.log(), step);
  }

  /** Repeats a long-waiting fetch at the leader's request. */
  void wakeUp(ReplicaStep step) {
    follower.wakeUp(step);
  }

  /**
   * Responds to the waiting consumers for whom the high watermark has advanced, or whose fetches
   * have expired.
   */
  void completeConsumerFetches(ReplicaStep step) {
    if (!consumerFetches.isEmpty()) {
      reportWaitingConsumers(step);
      consumerFetches.completeReadyFetches(this::emptyResponse, writer.log(), step);
    }
  }

  /**
   * Requests prompt updates of the high watermark from the leader while a consumer's fetch waits
   * for the next record. Each update costs two messages, so a standby that applies records in
   * batches does without them.
   */
  private void reportWaitingConsumers(ReplicaStep step) {
    if (consumerFetches.hasConsumerOfNextRecord()) {
      follower.expectConsumersUntil(step.now() + REFETCH_NANOS, step);
    }
  }

  private FetchResponse emptyResponse() {
    FollowerIdentity identity = follower.identity();
    return LogResponses.emptyFetch(
        writer.log(),
        highWatermark(),
        new CurrentLeader(identity.leader(), identity.leaderEpoch()));
  }

  @Override
  public void handleResponse(long requestId, ReplicaResponse response, ReplicaStep step) {
    if (response instanceof FetchResponse fetched
        && fetched.records().hasRemaining()
        && !hasDiskSpace()) {
      // Drop the records, but process the rest of the response after a pause. The leader's log
      // start offset may allow deletions that free disk space.
      if (follower.awaits(requestId)) {
        delayedResponse =
            new ReplicaInput.ResponseReceived(
                requestId, fetched.withRecords(ByteBuffer.allocate(0)));
        delayedUntilNanos = Math.min(delayedUntilNanos, step.now() + FULL_DISK_PAUSE_NANOS);
      }
    } else if (response instanceof FetchResponse fetched) {
      follower.handleFetchResponse(requestId, fetched, step);
    } else if (response instanceof OffsetsForLeaderEpochResponse epochOffsets) {
      follower.handleOffsetsForLeaderEpochResponse(requestId, epochOffsets, step);
    } else if (response instanceof FetchProducersResponse producers) {
      follower.handleProducersResponse(requestId, producers, step);
    } else if (!ReplicaRole.isRequestedByAnyRole(response)) {
      throw new IllegalArgumentException("unexpected answer " + response);
    }
  }

  /**
   * Returns whether fetched records may be written. Internal topics continue on a nearly full disk,
   * but must not use the space that is reserved for snapshots and deletions.
   */
  private boolean hasDiskSpace() {
    ReplicaInput.DiskSpace space = disk.get();
    return !space.nearlyFull() || (isInternal && space.freeBytes() > 0);
  }

  @Override
  public void handlePersisted(LogEvent event, ReplicaStep step) {
    reportWaitingConsumers(step);
    follower.handlePersisted(step);
  }

  @Override
  public void handleViewChange(PartitionView newView, ReplicaStep step) {
    int self = follower.identity().self();
    ReplicationThrottle limits =
        newView.state().adding().contains(self) ? throttle.forReassignment() : throttle;
    follower.setInSync(newView.state().isr().contains(self), limits, step.now());
    follower.keepCommittedSince(newView.state().uncleanEpoch());
    isInternal = newView.topic().internal();
    follower.setAcceptsPushes(isInternal);
    follower.setCompacted(newView.topic().compaction() != null);
  }

  @Override
  public void handleTimePassed(ReplicaStep step) {
    if (delayedResponse != null && step.now() >= delayedUntilNanos) {
      delayedUntilNanos = NEVER;
      handleResponse(delayedResponse.requestId(), delayedResponse.response(), step);
    }
    follower.handleTimePassed(step);
  }

  @Override
  public long nextDeadline(long now) {
    return Math.min(
        delayedUntilNanos, Math.min(follower.nextDeadline(), consumerFetches.nextDeadline()));
  }

  @Override
  public long highWatermark() {
    return follower.highWatermark();
  }

  @Nullable ReplicaWait waitsFor() {
    ReplicaWait wait = follower.waitsFor();
    // To the follower, records that were dropped for lack of space look like throttled ones.
    boolean lacksSpace = wait != null && wait.stage() == Stage.THROTTLE && !hasDiskSpace();
    return lacksSpace ? ReplicaWait.of(Stage.DISK_SPACE) : wait;
  }

  FollowerCore follower() {
    return follower;
  }

  /**
   * Returns whether the follower has stopped fetching, because the leader lacks committed records.
   */
  boolean isAheadOfLeader() {
    return follower.isAheadOfLeader();
  }

  long rejectedBatches() {
    return follower.rejectedBatches();
  }

  /**
   * Gives up this replica's permission to catch up, so that another replica of the node can have
   * it.
   */
  void releaseTurn() {
    follower.releaseTurn();
  }

  @Override
  public void end(CurrentLeader nextLeader, String reason, ReplicaStep step) {
    releaseTurn();
    consumerFetches.failAll(
        FetchResponse.failed(
            ErrorCode.NOT_LEADER_OR_FOLLOWER, nextLeader.leaderId(), nextLeader.leaderEpoch()),
        step);
  }
}
