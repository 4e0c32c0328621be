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

  private static List<Long> offsetsUpToGap(ByteBuffer batches, long from) {
    return RecordBatches.parse(RecordBatches.upToGap(batches, from)).stream()
        .map(RecordBatch::baseOffset)
        .toList();
  }

  @Test
  void contiguous_batches_are_all_returned() {
    assertEquals(List.of(2L, 4L, 6L), offsetsUpToGap(batchesAt(2, 4, 6), /* from= */ 2));
    assertEquals(List.of(2L, 4L), offsetsUpToGap(batchesAt(2, 4), /* from= */ 3));
    assertEquals(List.of(), offsetsUpToGap(batchesAt(), /* from= */ 3));
  }

  @Test
  void batches_are_returned_up_to_the_first_gap() {
    assertEquals(List.of(2L, 4L), offsetsUpToGap(batchesAt(2, 4, 8, 10), /* from= */ 2));
    assertEquals(List.of(), offsetsUpToGap(batchesAt(4, 6), /* from= */ 2));
  }
}
