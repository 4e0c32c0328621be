package io.tidemark.internal.storage.repair;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.index.RetentionTimeline;
import io.tidemark.internal.record.RecordBatches;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogStateRecoveryTest {
  @TempDir Path folder;

  @Test
  void records_without_an_append_time_are_dated_by_the_agreed_time_and_not_by_the_local_clock()
      throws IOException {
    RepairableReplica replica = new RepairableReplica(folder);
    var batches = RecordBatches.join(List.of(RepairableReplica.batch(0, 1, 10)));
    replica.write(new LogEvent.BatchesAppended(batches, /* highWatermark= */ 0));

    replica.recoverAt(/* agreedTimeMs= */ 5_000);

    RetentionTimeline timeline = replica.state.timeline();
    assertEquals(0, timeline.endOfRecordsBefore(5_000));
    assertEquals(2, timeline.endOfRecordsBefore(5_001));
  }
}
