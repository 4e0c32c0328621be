package io.tidemark.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.simulation.engine.SeededRandom;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/**
 * Tests that the simulator verifies a log again after a power loss has brought back truncated
 * records.
 */
class SimulatedLogTest {
  /** The records that come back are not those that were compared with the committed ones. */
  @Test
  void a_power_loss_that_undoes_a_truncation_marks_the_restored_records_as_unverified() {
    int takenBack = 0;
    for (int seed = 0; seed < 20; seed++) {
      SimulatedLog log = new SimulatedLog(new PartitionId(new UUID(0, 1), 0));
      write(log, batch(1));
      log.flush();
      write(log, new LogTruncated(0));
      write(log, batch(2));
      log.verifiedOffset = 1;

      log.losePower(new SeededRandom(seed));

      if (log.batches().stream().anyMatch(batch -> batch.epoch() == 1)) {
        assertEquals(0, log.verifiedOffset);
        takenBack++;
      }
    }
    assertThat(takenBack).isGreaterThan(0);
  }

  private static BatchesAppended batch(int epoch) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(0, null, ByteBuffer.wrap(new byte[1]), List.of());
    return new BatchesAppended(builder.build(0, epoch), 0);
  }

  private static void write(SimulatedLog log, LogEvent event) {
    log.beginWrite(event);
    log.completeWrite();
  }
}
