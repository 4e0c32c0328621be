package io.tidemark.replica;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.log.LogEvent;
import io.tidemark.log.LogState;
import io.tidemark.protocol.FetchResponse;
import io.tidemark.protocol.OffsetsForLeaderEpochResponse;
import io.tidemark.protocol.PartitionId;
import io.tidemark.record.RecordBatchBuilder;
import io.tidemark.replication.FollowerCore;
import io.tidemark.replication.LogWriter;
import io.tidemark.replication.ReplicaEffect;
import io.tidemark.replication.ReplicaSettings;
import io.tidemark.replication.Step;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A follower with one committed record of epoch 4 meets a leader of epoch 6 that lacks it. */
class OldCopyTest {
  private final Step step = new Step(0);
  private final List<ReplicaEffect> effects = step.effects();

  private FollowerCore afterDivergence(long highWatermark, int uncleanEpoch) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(0, null, ByteBuffer.wrap(new byte[1]), List.of());
    LogState log =
        LogState.EMPTY.apply(new LogEvent.BatchesAppended(builder.build(0, 4), highWatermark));
    FollowerCore follower =
        new FollowerCore(
            new FollowerCore.Following(PartitionId.METADATA, 1, 7, null, 2, 6),
            ReplicaSettings.DEFAULT,
            new LogWriter(log),
            highWatermark,
            0);
    follower.keepCommittedSince(uncleanEpoch);
    follower.start(step);
    follower.fetchAnswered(
        lastRequest(), FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 2, 6), step);
    follower.offsetsForLeaderEpochAnswered(
        lastRequest(), new OffsetsForLeaderEpochResponse(ErrorCode.NONE, 4, 0, 0, 0), step);
    return follower;
  }

  private long lastRequest() {
    return assertInstanceOf(ReplicaEffect.Send.class, effects.remove(0)).requestId();
  }

  private boolean writes() {
    return effects.stream().anyMatch(ReplicaEffect.Persist.class::isInstance);
  }

  @Test
  void without_a_later_unclean_election_it_keeps_the_record_and_raises_an_alert() {
    FollowerCore follower = afterDivergence(1, 4);

    assertFalse(writes());
    assertTrue(follower.isAheadOfLeader());
    assertTrue(assertInstanceOf(ReplicaEffect.Report.class, effects.get(0)).warning());
  }

  @Test
  void after_an_unclean_election_it_truncates() {
    assertFalse(afterDivergence(1, 5).isAheadOfLeader());
    assertTrue(writes());
  }

  @Test
  void it_truncates_a_record_that_is_not_committed() {
    assertFalse(afterDivergence(0, 0).isAheadOfLeader());
    assertTrue(writes());
  }
}
