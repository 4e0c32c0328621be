package io.tidemark.benchmark.micro;

import io.tidemark.common.Compression;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Builds the uncompressed record batches, without keys or headers, that microbenchmarks use as
 * input.
 */
public final class SampleBatches {
  /** The default number of records in a batch. */
  public static final int RECORDS = 100;

  private static final long TIMESTAMP = 1_700_000_000_000L;

  private SampleBatches() {}

  /** A batch as its producer sends it. */
  public static ByteBuffer produced(int valueBytes) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 1_024);
    append(builder, RECORDS, ByteBuffer.allocate(valueBytes));
    return builder.build(0, -1);
  }

  static void append(RecordBatchBuilder builder, int records, ByteBuffer value) {
    for (int i = 0; i < records; i++) {
      builder.append(TIMESTAMP + i, null, value, List.of());
    }
  }
}
