package io.tidemark.internal.replication.leader;

import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.throttle.TokenBucket;
import java.util.List;
import java.util.Map;

/**
 * Runs a single {@link LeaderCore}, while the test plays its follower, its commit rule and its
 * clock. The log begins with two uncommitted batches of the leader's own epoch.
 */
final class LeaderCoreFixture {
  static final int LEADER = 1;
  static final int FOLLOWER = 2;
  static final int EPOCH = 1;
  static final long FIRST_BATCH_END = 2;
  static final long LOG_END = 4;
  static final long TOKEN = 7;
  static final int MAX_WAIT_MS = 5_000;
  static final int MAX_BYTES = 1 << 20;

  final LogWriter writer = new LogWriter(LogState.EMPTY);
  final LeaderCore core;

  private long committedOffset = CommitRule.NONE;
  private boolean pushes;
  private TokenBucket quota;
  private int preferredReplica = -1;
  private long now = 1_000 * MS;
  private ReplicaStep lastStep;

  LeaderCoreFixture() {
    core =
        new LeaderCore(
            new CurrentLeader(LEADER, EPOCH),
            writer,
            (endOffset, followers, nowNanos) -> committedOffset,
            new Policy(),
            /* highWatermark= */ 0);
    persist(new LeaderEpochStarted(EPOCH, /* startOffset= */ 0));
    core.markEpochStarted();
    persist(batchUpTo(FIRST_BATCH_END));
    persist(batchUpTo(LOG_END));
  }

  /** Returns the fetch of a follower that knows of no committed record. */
  static FetchRequest followerFetch(long offset) {
    var follower =
        new Fetcher.Follower(
            FOLLOWER,
            /* brokerEpoch= */ 1,
            /* directoryId= */ null,
            offset,
            /* logStartOffset= */ 0,
            /* highWatermark= */ 0,
            /* parked= */ false,
            /* hasWaitingConsumers= */ false,
            /* offsetsOnly= */ false);
    return FetchRequest.of(follower, PARTITION, EPOCH, offset, MAX_WAIT_MS, MAX_BYTES)
        .withLastFetchedEpoch(EPOCH);
  }

  static FetchRequest consumerFetch(long offset) {
    return FetchRequest.forConsumer(PARTITION, EPOCH, offset, MAX_WAIT_MS, MAX_BYTES);
  }

  void enablePushes() {
    pushes = true;
  }

  void throttleFollower(TokenBucket bucket) {
    quota = bucket;
  }

  void redirectConsumersTo(int replica) {
    preferredReplica = replica;
  }

  long now() {
    return now;
  }

  /** Begins a step at the current time, whose effects {@link #effects} returns. */
  ReplicaStep step() {
    lastStep = new ReplicaStep(now);
    return lastStep;
  }

  void advanceMs(long millis) {
    now += millis * MS;
    core.completeDelayedFetches(step());
  }

  void persist(LogEvent event) {
    writer.write(event, step());
    writer.completeWrite(writer.log().apply(event), step());
  }

  /** Starts to append one record, which does not become durable. */
  void beginAppend() {
    writer.write(batchUpTo(writer.log().endOffset() + 1), step());
    core.completeDelayedFetches(step());
  }

  void commitUpTo(long offset) {
    committedOffset = offset;
    core.advanceHighWatermark(step());
  }

  /** Delivers a follower's fetch, and returns whether it counts as an acknowledgement. */
  boolean replicate(FetchRequest request) {
    return core.handleFollowerFetch(TOKEN, request, (Fetcher.Follower) request.fetcher(), step());
  }

  void consume(FetchRequest request) {
    core.handleConsumerFetch(TOKEN, request, (Fetcher.Consumer) request.fetcher(), step());
  }

  List<ReplicaEffect> effects() {
    return lastStep.effects();
  }

  /** Returns the last step's effect of this type, of which there must be exactly one. */
  <T extends ReplicaEffect> T effect(Class<T> type) {
    List<T> found = effects().stream().filter(type::isInstance).map(type::cast).toList();
    assertThat(found).hasSize(1);
    return found.get(0);
  }

  ReplicaResponse response() {
    return effect(ReplicaEffect.Respond.class).response();
  }

  FetchResponse fetchResponse() {
    return (FetchResponse) response();
  }

  private LogEvent batchUpTo(long endOffset) {
    long baseOffset = writer.log().endOffset();
    return new BatchesAppended(
        numberedBatch(EPOCH, baseOffset, (int) (endOffset - baseOffset)), core.highWatermark());
  }

  private final class Policy implements FetchPolicy {
    @Override
    public ErrorCode validateFollower(PartitionId partition, Fetcher.Follower follower) {
      return ErrorCode.NONE;
    }

    @Override
    public TokenBucket replicationQuota(int replica) {
      return quota;
    }

    @Override
    public boolean pushesTo(int replica) {
      return pushes;
    }

    @Override
    public int preferredReadReplica(
        String rack, long fetchOffset, Map<Integer, FollowerProgress> followers) {
      return preferredReplica;
    }

    @Override
    public long highWatermarkIntervalNanos(Fetcher.Follower follower) {
      return ReplicaSettings.HIGH_WATERMARK_INTERVAL_NANOS;
    }
  }
}
