package io.tidemark.internal.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.log.CompactionState;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.QuorumLogState;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.log.index.LogLayout;
import io.tidemark.internal.log.index.RetentionTimeline;
import io.tidemark.internal.log.producer.ProducerStates;
import org.junit.jupiter.api.Test;

class DiscardedRecordsTest {
  private static final LogState LOG =
      new LogState(
          /* sequenceNr= */ 1,
          /* startOffset= */ 100,
          /* endOffset= */ 1011,
          /* highWatermark= */ 1009,
          /* appendedBytes= */ 0,
          LeaderEpochs.EMPTY.assign(0, 100).assign(1, 1000),
          ProducerStates.EMPTY,
          QuorumLogState.NONE,
          LogLayout.EMPTY,
          CompactionState.NONE,
          RetentionTimeline.EMPTY);

  private static String describe(LogEvent event) {
    return DiscardedRecords.causedBy(event, LOG)
        .orElseThrow()
        .describe(/* node= */ 1, "orders-0", /* leader= */ 2, /* leaderEpoch= */ 3);
  }

  @Test
  void a_truncation_names_the_offsets_the_diverging_epoch_and_the_new_leader() {
    assertThat(describe(new LogEvent.LogTruncated(1009)))
        .isEqualTo(
            "Node 1 truncated offsets 1009 to 1010 of orders-0 to follow node 2 in leader epoch 3, because its log diverged from the leader's in epoch 1");
  }

  @Test
  void each_way_of_replacing_the_whole_log_has_its_own_reason() {
    String all = "offsets 100 to 1010";
    assertThat(describe(new LogEvent.LogRestarted(2000))).contains(all, "starts at offset 2000");
    assertThat(describe(new LogEvent.LogRestarted(0))).contains(all, "does not match");
    assertThat(
            describe(
                new LogEvent.LogRestarted(
                    /* startOffset= */ 0,
                    /* cleanedHighWatermark= */ 2000,
                    /* tombstonesRemovedBelow= */ 0)))
        .contains(all, "compacted");
    assertThat(describe(new LogEvent.SnapshotInstalled(LOG.snapshot()))).contains(all, "snapshot");
  }

  @Test
  void retention_and_events_that_remove_no_record_are_not_reported() {
    assertThat(DiscardedRecords.causedBy(new LogEvent.LogStartAdvanced(500), LOG)).isEmpty();
    assertThat(DiscardedRecords.causedBy(new LogEvent.LogTruncated(1011), LOG)).isEmpty();
    assertThat(DiscardedRecords.causedBy(new LogEvent.LogRestarted(7), LogState.EMPTY)).isEmpty();
  }
}
