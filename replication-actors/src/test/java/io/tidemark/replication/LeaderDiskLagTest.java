package io.tidemark.replication;

import static io.tidemark.replication.ReplicaScenario.MS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.log.LogEvent;
import io.tidemark.log.LogState;
import io.tidemark.replica.ScenarioBatches;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** A leader that needs a second for an append of 16 records. */
class LeaderDiskLagTest {
  private static boolean lagsBehind(long followersEnd) {
    LogWriter writer = new LogWriter(LogState.EMPTY);
    LeaderDiskLag disk = new LeaderDiskLag(writer, 200 * MS);
    writer.write(new LogEvent.BatchesAppended(ScenarioBatches.numbered(0, 0, 16), 0), new Step(0));
    return LongStream.range(0, 1_000).anyMatch(ms -> disk.lags(followersEnd, ms * MS));
  }

  @Test
  void a_disk_lags_behind_followers_that_have_the_whole_append() {
    assertTrue(lagsBehind(16));
  }

  @Test
  void a_disk_does_not_lag_behind_followers_that_have_only_a_part_of_the_append() {
    assertFalse(lagsBehind(1));
  }
}
