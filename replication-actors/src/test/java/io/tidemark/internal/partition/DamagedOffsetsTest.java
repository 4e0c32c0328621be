package io.tidemark.internal.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaEffect.Report;
import io.tidemark.internal.replication.ReplicaEffect.Send;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.internal.replication.ReplicaStep;
import io.tidemark.internal.replication.follower.FollowerCore;
import io.tidemark.internal.replication.follower.FollowerIdentity;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A follower does not delete its log because an answer was damaged on its way. */
class DamagedOffsetsTest {
  private static final long FAR = Long.MAX_VALUE / 2;

  private final FollowerCore follower =
      new FollowerCore(
          new FollowerIdentity(
              PartitionId.METADATA,
              /* self= */ 1,
              /* brokerEpoch= */ 7,
              /* directoryId= */ null,
              /* leader= */ 2,
              /* leaderEpoch= */ 4),
          ReplicaSettings.DEFAULT,
          new LogWriter(logWithOneRecord()),
          1,
          new RequestIdGenerator(0));
  private final ReplicaStep step = new ReplicaStep(0);
  private final List<ReplicaEffect> effects = step.effects();
  private long fetchRequestId;

  private static LogState logWithOneRecord() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(0, null, ByteBuffer.wrap(new byte[1]), List.of());
    return LogState.EMPTY.apply(new BatchesAppended(builder.build(0, 4), 1));
  }

  @BeforeEach
  void fetch() {
    follower.start(step);
    fetchRequestId = assertInstanceOf(Send.class, effects.remove(0)).requestId();
  }

  private void assertRejected() {
    assertEquals(1, effects.size(), effects.toString());
    assertInstanceOf(Report.class, effects.remove(0));
    ReplicaStep later = new ReplicaStep(follower.nextDeadline());
    follower.handleTimePassed(later);
    assertInstanceOf(Send.class, later.effects().get(0));
  }

  @Test
  void a_follower_rejects_a_log_start_offset_above_the_high_watermark() {
    follower.handleFetchResponse(
        fetchRequestId,
        FetchResponse.of(/* highWatermark= */ 1, FAR, /* leaderId= */ 2, /* leaderEpoch= */ 4),
        step);

    assertRejected();
  }

  @Test
  void a_follower_rejects_a_log_start_offset_above_the_log_end_offset_of_the_leader() {
    FetchResponse outOfRange = FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 2, 4);
    follower.handleFetchResponse(fetchRequestId, outOfRange, step);
    long id = assertInstanceOf(Send.class, effects.remove(0)).requestId();

    follower.handleOffsetsForLeaderEpochResponse(
        id,
        new OffsetsForLeaderEpochResponse(
            ErrorCode.NONE, /* epoch= */ 4, /* endOffset= */ 1, FAR, /* logEndOffset= */ 1),
        step);

    assertRejected();
  }

  @Test
  void a_follower_applies_a_valid_log_start_offset_even_after_the_request_was_retried() {
    follower.handleFetchResponse(
        fetchRequestId, FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, 2, 4), step);
    long id = assertInstanceOf(Send.class, effects.remove(0)).requestId();
    follower.handleTimePassed(new ReplicaStep(follower.nextDeadline()));

    follower.handleOffsetsForLeaderEpochResponse(
        id,
        new OffsetsForLeaderEpochResponse(
            ErrorCode.NONE,
            /* epoch= */ 4,
            /* endOffset= */ 9,
            /* logStartOffset= */ 5,
            /* logEndOffset= */ 9),
        step);

    assertEquals(1, effects.stream().filter(ReplicaEffect.Persist.class::isInstance).count());
  }
}
