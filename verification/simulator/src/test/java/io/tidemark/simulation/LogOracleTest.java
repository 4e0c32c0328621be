package io.tidemark.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LogOracleTest {
  @Test
  void an_unclean_leader_whose_log_starts_within_a_batch_replaces_all_that_this_batch_overlaps() {
    LogOracle oracle = new LogOracle();
    oracle.commit(logWithOneBatch(/* epoch= */ 2, /* recordCount= */ 3), 3);
    SimulatedLog uncleanLog = logWithOneBatch(/* epoch= */ 1, /* recordCount= */ 5);
    uncleanLog.beginWrite(new LogStartAdvanced(3));
    uncleanLog.completeWrite();

    oracle.restart(uncleanLog);
    oracle.commit(uncleanLog, 5);

    assertThat(oracle.committed()).isEqualTo(uncleanLog.batches());
  }

  private static SimulatedLog logWithOneBatch(int epoch, int recordCount) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    for (int i = 0; i < recordCount; i++) {
      builder.append(/* timestamp= */ 0, /* key= */ null, ByteBuffer.allocate(1), List.of());
    }
    SimulatedLog log = new SimulatedLog(new PartitionId(new UUID(0, 1), 0));
    log.beginWrite(new BatchesAppended(builder.build(0, epoch), recordCount));
    log.completeWrite();
    return log;
  }
}
