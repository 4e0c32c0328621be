package io.tidemark.benchmark.micro;

import io.tidemark.benchmark.jmh.MicroBenchmark;
import io.tidemark.common.Compression;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.infra.Blackhole;

/**
 * A microbenchmark of the work on a batch of 100 records: building it in the producer, validating
 * it on the leader, and decoding it in the consumer.
 */
public class BatchBenchmark extends MicroBenchmark {
  private static final int MAX_BATCH_BYTES = 1 << 20;

  @Param({"100", "1024"})
  public int valueBytes;

  private ByteBuffer value;
  private ByteBuffer produced;
  private ByteBuffer stored;

  @Setup
  public void build() {
    value = ByteBuffer.allocate(valueBytes);
    produced = SampleBatches.produced(valueBytes);
    stored = ParsedBatches.parseAndAssignOffsets(produced, 1_000, 1);
  }

  /** Like the producer, starts with a buffer that is an eighth larger than the previous batch. */
  @Benchmark
  public ByteBuffer buildAsProducer() {
    int room = produced.remaining() + produced.remaining() / 8;
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, room);
    SampleBatches.append(builder, SampleBatches.RECORDS, value);
    return builder.build(0, -1);
  }

  @Benchmark
  public void checkAsLeader() {
    RecordBatches.validateProduced(produced, MAX_BATCH_BYTES);
  }

  @Benchmark
  public void readAsConsumer(Blackhole out) {
    for (RecordBatch batch : RecordBatches.parse(stored)) {
      batch.validate();
      for (Record record : batch.records()) {
        out.consume(record);
      }
    }
  }
}
