package io.tidemark.internal.replica;

import org.jspecify.annotations.Nullable;
import static java.util.concurrent.TimeUnit.SECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.protocol.replica.FetchProducerIdsResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replica.model.PartitionView;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.LogResponses;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.follower.FollowerCore;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The follower role of a partition replica during one leader epoch. {@link FollowerCore}, which the
 * controller quorum also uses, copies the leader's log. This class adds what only partitions need:
 * it enables throttling while the replica is out of sync, serves consumers that read from this
 * follower (KIP-392), and pauses copying while less than {@code tidemark.storage.min-free-space} is
 * free on the disk. Tidemark's internal topics are exempt from that pause until only the space that
 * the node reserves for snapshots and deletions is left.
 */
final class PartitionFollowerCore implements ReplicaRole.Active {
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
  private final DelayedFollowerReads readers = new DelayedFollowerReads();
  private final Supplier<ReplicaInput.Disk> disk;
  private boolean isInternal;

  /**
   * A fetch response whose records were dropped because the disk is nearly full. The rest of it is
   * processed at {@link #delayedUntil}.
   */
  private ReplicaInput.@Nullable Answered delayed;

  private long delayedUntil = NEVER;

  PartitionFollowerCore(
      FollowerCore follower,
      LogWriter writer,
      ReplicationThrottle throttle,
      Supplier<ReplicaInput.Disk> disk) {
    this.disk = disk;
    this.follower = follower;
    this.writer = writer;
    this.throttle = throttle;
  }

  /** Applies the partition's metadata, and sends the first fetch. */
  void start(PartitionView view, ReplicaStep step) {
    viewChanged(view, step);
    follower.start(step);
  }

  /** Serves a consumer's fetch from this follower's committed records (KIP-392). */
  void read(
      ReplicaInput.Asked ask, FetchRequest request, Fetcher.Consumer consumer, ReplicaStep step) {
    if (!ask.internal()) {
      follower.consumersWaitUntil(step.now() + CLIENT_PRESENCE_NANOS, step);
    }
    readers.fetch(ask.token(), request, consumer, emptyResponse(), writer.log(), step);
  }

  /** Repeats a long-waiting fetch at the leader's request. */
  void wakeUp(ReplicaStep step) {
    follower.wakeUp(step);
  }

  /** Responds to the waiting consumers for whom the high watermark has advanced, or whose fetches have expired. */
  void answerReaders(ReplicaStep step) {
    if (!readers.isEmpty()) {
      reportWaitingReaders(step);
      readers.answer(this::emptyResponse, writer.log(), step);
    }
  }

  /**
   * Requests prompt updates of the high watermark from the leader while a consumer's fetch waits for the next record. Each update costs two
   * messages, so a standby that applies records in batches does without them.
   */
  private void reportWaitingReaders(ReplicaStep step) {
    if (readers.awaitNextRecord()) {
      follower.consumersWaitUntil(step.now() + REFETCH_NANOS, step);
    }
  }

  private FetchResponse emptyResponse() {
    FollowerIdentity identity = follower.following();
    return LogResponses.emptyFetch(
        writer.log(),
        highWatermark(),
        new CurrentLeader(identity.leader(), identity.leaderEpoch()));
  }

  @Override
  public void answered(long requestId, ReplicaResponse response, ReplicaStep step) {
    if (response instanceof FetchResponse fetched
        && fetched.records().hasRemaining()
        && !hasRoom()) {
      // Drop the records, but process the rest of the response after a pause. The leader's log
      // start offset may allow deletions that free disk space.
      if (follower.awaits(requestId)) {
        delayed = new ReplicaInput.Answered(requestId, fetched.withRecords(ByteBuffer.allocate(0)));
        delayedUntil = Math.min(delayedUntil, step.now() + FULL_DISK_PAUSE_NANOS);
      }
    } else if (response instanceof FetchResponse fetched) {
      follower.fetchAnswered(requestId, fetched, step);
    } else if (response instanceof OffsetsForLeaderEpochResponse end) {
      follower.offsetsForLeaderEpochAnswered(requestId, end, step);
    } else if (response instanceof FetchProducerIdsResponse producerIds) {
      follower.producerIdsAnswered(requestId, producerIds, step);
    } else if (!ReplicaRole.isRequestedByAnyRole(response)) {
      throw new IllegalArgumentException("unexpected answer " + response);
    }
  }

  /**
   * Returns whether fetched records may be written. Internal topics continue on a nearly full disk,
   * but must not use the space that is reserved for snapshots and deletions.
   */
  private boolean hasRoom() {
    ReplicaInput.Disk space = disk.get();
    return !space.nearlyFull() || (isInternal && space.freeBytes() > 0);
  }

  @Override
  public void persisted(LogEvent event, ReplicaStep step) {
    reportWaitingReaders(step);
    follower.persisted(step);
  }

  @Override
  public void viewChanged(PartitionView newer, ReplicaStep step) {
    int self = follower.following().self();
    ReplicationThrottle limits =
        newer.state().adding().contains(self) ? throttle.ofMoves() : throttle;
    follower.setInSync(newer.state().isr().contains(self), limits, step.now());
    follower.keepCommittedSince(newer.state().uncleanEpoch());
    isInternal = newer.topic().internal();
    follower.setTakesPushes(isInternal);
    follower.setCleans(newer.topic().compaction() != null);
  }

  @Override
  public void timePassed(ReplicaStep step) {
    if (delayed != null && step.now() >= delayedUntil) {
      delayedUntil = NEVER;
      answered(delayed.requestId(), delayed.response(), step);
    }
    follower.timePassed(step);
  }

  @Override
  public long nextDeadline(long now) {
    return Math.min(delayedUntil, Math.min(follower.nextDeadline(), readers.nextDeadline()));
  }

  @Override
  public long highWatermark() {
    return follower.highWatermark();
  }

  FollowerCore follower() {
    return follower;
  }

  /** Returns whether the follower has stopped fetching, because the leader lacks committed records. */
  boolean isAheadOfLeader() {
    return follower.isAheadOfLeader();
  }

  long badBatches() {
    return follower.badBatches();
  }

  /** Gives up this replica's permission to catch up, so that another replica of the node can have it. */
  void releaseTurn() {
    follower.end();
  }

  @Override
  public void end(CurrentLeader next, String reason, ReplicaStep step) {
    releaseTurn();
    readers.end(
        FetchResponse.failed(ErrorCode.NOT_LEADER_OR_FOLLOWER, next.leaderId(), next.leaderEpoch()),
        step);
  }
}
