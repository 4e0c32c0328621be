package io.tidemark.internal.replication.leader;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.partition.ScenarioBatches;
import io.tidemark.internal.replication.LogWriter;
import io.tidemark.internal.replication.ReplicaStep;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A leader that needs a second for an append of 16 records. */
class SlowLeaderDiskDetectorTest {
  private static boolean lagsBehind(long followersEnd) {
    LogWriter writer = new LogWriter(LogState.EMPTY);
    SlowLeaderDiskDetector disk = new SlowLeaderDiskDetector(writer, 200 * MS);
    writer.write(
        new LogEvent.BatchesAppended(
            ScenarioBatches.numberedBatch(/* epoch= */ 0, /* baseOffset= */ 0, /* count= */ 16), 0),
        new ReplicaStep(0));
    return LongStream.range(0, 1_000).anyMatch(ms -> disk.isLagging(followersEnd, ms * MS));
  }

  @Test
  void the_leader_disk_counts_as_slow_if_followers_already_have_the_whole_append() {
    assertTrue(lagsBehind(16));
  }

  @Test
  void the_leader_disk_does_not_count_as_slow_if_followers_have_only_part_of_the_append() {
    assertFalse(lagsBehind(1));
  }
}
