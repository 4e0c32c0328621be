package io.tidemark.internal.record;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Compression;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BatchesUpToGapTest {

  /** Batches of two records each. */
  private static ByteBuffer batchesAt(long... offsets) {
    return RecordBatches.join(
        LongStream.of(offsets)
            .mapToObj(
                offset -> {
                  RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 64);
                  batch.append(0, null, ByteBuffer.allocate(1), List.of());
                  batch.append(0, null, ByteBuffer.allocate(1), List.of());
                  return RecordBatch.at(batch.build(offset, 1), 0);
                })
            .toList());
  }

  private static List<Long> offsetsUpToGap(long from, long... offsets) {
    return RecordBatches.list(RecordBatches.upToGap(batchesAt(offsets), from)).stream()
        .map(RecordBatch::baseOffset)
        .toList();
  }

  @Test
  void contiguous_batches_are_all_returned() {
    assertEquals(List.of(2L, 4L, 6L), offsetsUpToGap(2, 2, 4, 6));
    assertEquals(List.of(2L, 4L), offsetsUpToGap(3, 2, 4));
    assertEquals(List.of(), offsetsUpToGap(3));
  }

  @Test
  void batches_are_returned_up_to_the_first_gap() {
    assertEquals(List.of(2L, 4L), offsetsUpToGap(2, 2, 4, 8, 10));
    assertEquals(List.of(), offsetsUpToGap(2, 4, 6));
  }
}
