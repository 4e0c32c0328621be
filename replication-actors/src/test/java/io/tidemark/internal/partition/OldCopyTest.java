package io.tidemark.internal.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.follower.FollowerCore;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A follower with one committed record of epoch 4 meets a leader of epoch 6 that lacks it. */
class OldCopyTest {
  private final ReplicaStep step = new ReplicaStep(0);
  private final List<ReplicaEffect> effects = step.effects();

  private FollowerCore afterDivergence(long highWatermark, int uncleanEpoch) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(0, null, ByteBuffer.wrap(new byte[1]), List.of());
    LogState log =
        LogState.EMPTY.apply(new LogEvent.BatchesAppended(builder.build(0, 4), highWatermark));
    FollowerCore follower =
        new FollowerCore(
            new FollowerIdentity(
                PartitionId.METADATA,
                /* self= */ 1,
                /* brokerEpoch= */ 7,
                /* directoryId= */ null,
                /* leader= */ 2,
                /* leaderEpoch= */ 6),
            ReplicaSettings.DEFAULT,
            new LogWriter(log),
            highWatermark,
            new RequestIdGenerator(0));
    follower.keepCommittedSince(uncleanEpoch);
    follower.start(step);
    follower.handleFetchResponse(
        lastRequest(), FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 2, 6), step);
    follower.handleOffsetsForLeaderEpochResponse(
        lastRequest(),
        new OffsetsForLeaderEpochResponse(
            ErrorCode.NONE,
            /* epoch= */ 4,
            /* endOffset= */ 0,
            /* logStartOffset= */ 0,
            /* logEndOffset= */ 0),
        step);
    return follower;
  }

  private long lastRequest() {
    return assertInstanceOf(ReplicaEffect.Send.class, effects.remove(0)).requestId();
  }

  private boolean writes() {
    return effects.stream().anyMatch(ReplicaEffect.Persist.class::isInstance);
  }

  @Test
  void
      without_an_unclean_election_a_follower_keeps_a_committed_record_that_the_leader_lacks_and_warns() {
    FollowerCore follower = afterDivergence(1, 4);

    assertFalse(writes());
    assertTrue(follower.isAheadOfLeader());
    assertTrue(assertInstanceOf(ReplicaEffect.Report.class, effects.get(0)).warning());
  }

  /**
   * Node 1 leads from an old copy. Node 2 has later records, and maybe none of the old ones.
   *
   * @param uncleanEpoch the last unclean election, as the follower sees it
   */
  private static void keepsItsRecords(long start, int uncleanEpoch) {
    ReplicaScenario scenario = new ReplicaScenario(1, 2);
    scenario.replica(1).inEpoch(0).withBatchUpTo(5).withHighWatermark(5);
    ScenarioReplica complete = scenario.replica(2).with(new LogEvent.LogRestarted(start));
    List<String> committed =
        complete.inEpoch(0).withBatchUpTo(start + 5).withBatchUpTo(30).withHighWatermark(30).log();
    scenario.uncleanEpoch = uncleanEpoch;

    scenario.electAlone(1, /* leaderEpoch= */ 1);
    scenario.settle();

    assertEquals(committed, complete.log());
  }

  @Test
  void
      a_complete_replica_keeps_its_committed_records_when_the_leader_runs_on_an_outdated_directory() {
    keepsItsRecords(0, 0);
    keepsItsRecords(20, 0);
  }

  @Test
  void treating_every_election_as_unclean_makes_the_outdated_leader_scenarios_fail() {
    assertThrows(AssertionError.class, () -> keepsItsRecords(0, Integer.MAX_VALUE));
    assertThrows(AssertionError.class, () -> keepsItsRecords(20, Integer.MAX_VALUE));
  }

  @Test
  void after_an_unclean_election_a_follower_truncates_a_committed_record_that_the_leader_lacks() {
    assertFalse(afterDivergence(1, 5).isAheadOfLeader());
    assertTrue(writes());
  }

  @Test
  void a_follower_truncates_an_uncommitted_record_that_the_leader_lacks() {
    assertFalse(afterDivergence(0, 0).isAheadOfLeader());
    assertTrue(writes());
  }
}
