package io.tidemark.internal.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.follower.FollowerCore;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.retry.RequestIdGenerator;
import org.junit.jupiter.api.Test;

/** A follower with five records, two of them committed, whose leader's log starts at 20. */
class FollowerRestartTest {
  private final ReplicaStep step = new ReplicaStep(0);
  private final LogWriter writer =
      new LogWriter(
          LogState.EMPTY
              .apply(
                  new LogEvent.BatchesAppended(
                      ScenarioBatches.numberedBatch(
                          /* epoch= */ 0, /* baseOffset= */ 0, /* count= */ 2),
                      0))
              .apply(
                  new LogEvent.BatchesAppended(
                      ScenarioBatches.numberedBatch(
                          /* epoch= */ 0, /* baseOffset= */ 2, /* count= */ 3),
                      2))
              .apply(new LogEvent.CompactionStarted(false)));
  private final FollowerCore follower =
      new FollowerCore(
          new FollowerIdentity(
              ReplicaScenario.PARTITION,
              /* self= */ 2,
              /* brokerEpoch= */ 1,
              /* directoryId= */ null,
              /* leader= */ 1,
              /* leaderEpoch= */ 3),
          ReplicaSettings.DEFAULT,
          writer,
          2,
          new RequestIdGenerator(0));

  @Test
  void a_compaction_event_does_not_advance_the_high_watermark_of_a_log_that_is_about_to_be_reset() {
    writer.write(new LogEvent.CompactionStopped(), step);
    follower.start(step);
    follower.handleFetchResponse(
        lastRequest(), FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 1, 3), step);
    follower.handleOffsetsForLeaderEpochResponse(
        lastRequest(),
        new OffsetsForLeaderEpochResponse(
            ErrorCode.NONE,
            /* epoch= */ -1,
            /* endOffset= */ -1,
            /* logStartOffset= */ 20,
            /* logEndOffset= */ 30),
        step);

    assertEquals(2, highWatermarkAfter(new LogEvent.CompactionStopped()));
    assertEquals(20, highWatermarkAfter(new LogEvent.LogRestarted(20)));
  }

  private long lastRequest() {
    return ((ReplicaEffect.Send) step.effects().get(step.effects().size() - 1)).requestId();
  }

  private long highWatermarkAfter(LogEvent event) {
    assertEquals(event, writer.completeWrite(writer.log().apply(event), step));
    follower.handlePersisted(step);
    return follower.highWatermark();
  }
}
