package io.tidemark.internal.partition;

import static io.tidemark.internal.partition.ScenarioBatches.storedBatch;
import static io.tidemark.internal.partition.ScenarioReplica.epochEntry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.partition.model.ReplicaInput.ResponseReceived;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.replication.ReplicaScenario;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Scenario 51, and what disks and leaders that are not as they should be do to a replica. */
class FailureScenariosTest {
  private static final int CHECKSUM = 17;
  private static final int A = 1;
  private static final int B = 2;
  private static final int C = 3;

  private final ReplicaScenario scenario = new ReplicaScenario(A, B, C);
  private final ScenarioReplica a = scenario.replica(A);
  private final ScenarioReplica b = scenario.replica(B);

  private static void assertEpochsWithin(LogState log) {
    for (LeaderEpochs.Entry entry : log.epochs().entries()) {
      assertThat(entry.startOffset()).as(log::toString).isGreaterThanOrEqualTo(log.startOffset());
      assertThat(entry.startOffset()).as(log::toString).isLessThanOrEqualTo(log.endOffset());
    }
  }

  /**
   * Scenario s51: a crash after a truncation. If a power loss undoes a truncation, the follower
   * repeats it, and if the truncation survives, no epoch remains beyond the end of the log.
   */
  @Test
  void s51_a_truncation_undone_by_a_power_loss_is_repeated() {
    a.inEpoch(0).withBatchUpTo(4).inEpoch(2).withBatchUpTo(6);
    b.inEpoch(0).withBatchUpTo(4).inEpoch(1).withBatchUpTo(8);
    scenario.elect(A, /* leaderEpoch= */ 2, A);
    scenario.completeWrite(A);
    scenario.deliver(scenario.intercept(p -> p.from() == B));
    scenario.deliver(scenario.intercept(p -> p.to() == B));
    scenario.completeWrite(B);
    assertEquals(List.of(epochEntry(0, /* startOffset= */ 0)), b.epochs());

    scenario.crash(B);
    b.disk.loseNewestEvents(1);
    assertEquals(
        List.of(epochEntry(0, /* startOffset= */ 0), epochEntry(1, /* startOffset= */ 4)),
        b.epochs());
    assertEpochsWithin(b.disk.state());
    scenario.restart(B);
    scenario.settle();

    assertEquals(
        List.of(epochEntry(0, /* startOffset= */ 0), epochEntry(2, /* startOffset= */ 4)),
        b.epochs());
    assertEquals(a.log(), b.log());
  }

  @Test
  void s51_a_truncation_that_survives_a_power_loss_leaves_no_epoch_beyond_the_log_end() {
    a.inEpoch(0).withBatchUpTo(4).inEpoch(2).withBatchUpTo(6);
    b.inEpoch(0).withBatchUpTo(4).inEpoch(1).withBatchUpTo(8);
    scenario.elect(A, /* leaderEpoch= */ 2, A);
    scenario.settle();
    assertEquals(a.log(), b.log());

    scenario.crash(B);
    while (b.endOffset() > 4) {
      b.disk.loseNewestEvents(1);
    }
    assertEquals(List.of(epochEntry(0, /* startOffset= */ 0)), b.epochs());
    assertEpochsWithin(b.disk.state());
    scenario.restart(B);
    scenario.settle();

    assertEquals(a.log(), b.log());
  }

  @Test
  void a_follower_truncates_a_whole_batch_when_the_leader_log_ends_inside_it() {
    a.inEpoch(0).withBatchUpTo(8);
    b.inEpoch(0).withBatchUpTo(6).inEpoch(1).withBatchUpTo(12);
    scenario.elect(A, /* leaderEpoch= */ 2, A);
    scenario.completeWrite(A);
    scenario.deliver(scenario.intercept(p -> p.isRequest(FetchRequest.class) && p.from() == B));
    ResponseReceived response =
        (ResponseReceived)
            scenario.intercept(p -> p.isResponse(FetchResponse.class) && p.to() == B).input();
    FetchResponse outOfRange = FetchResponse.failed(ErrorCode.OFFSET_OUT_OF_RANGE, A, 2);
    scenario.input(B, new ResponseReceived(response.requestId(), outOfRange));

    OffsetsForLeaderEpochResponse leader =
        new OffsetsForLeaderEpochResponse(
            ErrorCode.NONE,
            /* epoch= */ 0,
            /* endOffset= */ 8,
            /* logStartOffset= */ 0,
            /* logEndOffset= */ 8);
    scenario.input(B, new ResponseReceived(response.requestId() + 1, leader));
    scenario.completeWrite(B);

    assertEquals(6, b.endOffset());
  }

  @Test
  void the_count_of_rejected_batches_survives_a_role_change() {
    b.inEpoch(0).withBatchUpTo(5);
    a.inEpoch(0).withBatchUpTo(6);
    scenario.elect(A, /* leaderEpoch= */ 0, A, B);
    scenario.completeWrite(A);
    scenario.deliver(scenario.intercept(p -> p.isRequest(FetchRequest.class) && p.from() == B));
    ResponseReceived response =
        (ResponseReceived)
            scenario.intercept(p -> p.isResponse(FetchResponse.class) && p.to() == B).input();
    ByteBuffer damaged = storedBatch(0, 5, "m5");
    damaged.putInt(CHECKSUM, 1);
    scenario.input(
        B,
        new ResponseReceived(
            response.requestId(),
            FetchResponse.of(
                    /* highWatermark= */ 5, /* logStartOffset= */ 0, A, /* leaderEpoch= */ 0)
                .withRecords(damaged)));
    assertEquals(1, b.core.rejectedBatches());

    scenario.elect(B, /* leaderEpoch= */ 1, A, B);

    assertEquals(1, b.core.rejectedBatches());
  }
}
