package io.tidemark.internal.replication.follower;

import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.ScenarioReplica;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.replication.throttle.TokenBucket;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.ArrayList;
import java.util.List;

/** Runs a single {@link FollowerCore}, while the test plays its leader, its disk and its clock. */
final class FollowerCoreFixture {
  static final int LEADER = 1;
  static final int FOLLOWER = 2;
  static final int EPOCH = 1;
  static final long FIRST_BATCH_END = 2;
  static final long LOG_END = 4;
  static final FollowerIdentity IDENTITY =
      new FollowerIdentity(
          PARTITION, FOLLOWER, /* brokerEpoch= */ 1, /* directoryId= */ null, LEADER, EPOCH);

  final LogWriter writer;
  final FollowerCore core;

  /** The node's throttle, which lets only one replica catch up at a time. */
  final ReplicationThrottle throttle =
      ReplicationThrottle.create(
          /* bytesPerSecond= */ 0,
          /* processors= */ 1,
          TokenBucket::new,
          turns -> new CatchUpScheduler(1));

  private final List<ReplicaStep> steps = new ArrayList<>();
  private long now = 1_000 * MS;

  FollowerCoreFixture(LogState log) {
    this(log, ReplicaSettings.DEFAULT);
  }

  FollowerCoreFixture(LogState log, ReplicaSettings settings) {
    writer = new LogWriter(log);
    core =
        new FollowerCore(
            IDENTITY, settings, writer, log.highWatermark(), new RequestIdGenerator(1));
  }

  /** Returns a log with two batches of the given epoch. */
  static LogState twoBatches(int epoch, long highWatermark) {
    return new ScenarioReplica(FOLLOWER)
        .inEpoch(epoch)
        .withBatchUpTo(FIRST_BATCH_END)
        .withBatchUpTo(LOG_END)
        .withHighWatermark(highWatermark)
        .disk
        .state();
  }

  static LogState committedLog() {
    return twoBatches(EPOCH, LOG_END);
  }

  static FetchResponse noRecords(long highWatermark) {
    return FetchResponse.of(highWatermark, /* logStartOffset= */ 0, LEADER, EPOCH);
  }

  /** Returns a response with one record, in which all earlier records are committed. */
  static FetchResponse recordAt(long offset) {
    return noRecords(offset).withRecords(numberedBatch(EPOCH, offset, /* count= */ 1));
  }

  static FetchResponse fetchError(ErrorCode error) {
    return FetchResponse.failed(error, LEADER, EPOCH);
  }

  /**
   * Starts without a throttle, as a member of the quorum does, so that fetches are never parked.
   */
  FollowerCoreFixture start() {
    core.start(step());
    return this;
  }

  FollowerCoreFixture startInSync() {
    core.setInSync(true, throttle, now);
    return start();
  }

  FollowerCoreFixture startOutOfSync() {
    core.setInSync(false, throttle, now);
    return start();
  }

  long now() {
    return now;
  }

  /** Begins a step at the current time, whose effects this fixture records. */
  ReplicaStep step() {
    var step = new ReplicaStep(now);
    steps.add(step);
    return step;
  }

  void advanceMs(long millis) {
    now += millis * MS;
    core.handleTimePassed(step());
  }

  void advanceToDeadline() {
    assertThat(core.nextDeadline()).isNotEqualTo(NEVER);
    now = core.nextDeadline();
    core.handleTimePassed(step());
  }

  void respond(FetchResponse response) {
    respondTo(lastRequestId(), response);
  }

  void respond(OffsetsForLeaderEpochResponse response) {
    core.handleOffsetsForLeaderEpochResponse(lastRequestId(), response, step());
  }

  void respond(FetchProducersResponse response) {
    core.handleProducersResponse(lastRequestId(), response, step());
  }

  void respondTo(long requestId, FetchResponse response) {
    core.handleFetchResponse(requestId, response, step());
  }

  void completeWrite() {
    writer.completeWrite(writer.log().apply(last(ReplicaEffect.Persist.class).event()), step());
    core.handlePersisted(step());
  }

  long lastRequestId() {
    return last(Send.class).requestId();
  }

  FetchRequest lastFetch() {
    return (FetchRequest) last(Send.class).request();
  }

  /** Returns all effects of this type since the follower was created. */
  <T extends ReplicaEffect> List<T> all(Class<T> type) {
    return steps.stream()
        .flatMap(step -> step.effects().stream())
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  <T extends ReplicaEffect> T last(Class<T> type) {
    List<T> effects = all(type);
    return effects.get(effects.size() - 1);
  }
}
