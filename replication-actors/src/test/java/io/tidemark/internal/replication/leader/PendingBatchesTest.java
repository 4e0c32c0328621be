package io.tidemark.internal.replication.leader;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class PendingBatchesTest {
  private static final int EPOCH = 3;

  private final PendingBatches gathered = new PendingBatches(EPOCH, 40);

  private static ByteBuffer produced() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(1, null, ByteBuffer.wrap(new byte[10]), List.of());
    builder.append(2, null, ByteBuffer.wrap(new byte[10]), List.of());
    return builder.build(0, -1);
  }

  @Test
  void offsets_continue_from_one_write_to_the_next() {
    gathered.add(RecordBatch.at(produced(), 0));
    gathered.drainNextWrite();

    gathered.add(RecordBatch.at(produced(), 0));

    assertStamped(gathered.drainNextWrite(), 42);
    assertEquals(44, gathered.endOffset());
  }

  @Test
  void a_batch_that_its_producer_may_resend_is_copied_and_left_unchanged() {
    ByteBuffer kept = produced();
    gathered.add(RecordBatch.at(kept, 0));

    ParsedBatches event = gathered.drainNextWrite();

    assertNotSame(kept.array(), event.buffer().array());
    assertStamped(event, 40);
    assertEquals(produced(), kept);
  }

  @Test
  void a_received_batch_is_copied_only_if_it_would_retain_a_much_larger_buffer() {
    ByteBuffer frame = ByteBuffer.allocate(produced().remaining()).put(produced()).flip();
    gathered.add(RecordBatch.at(frame, 0), true);
    ParsedBatches event = gathered.drainNextWrite();
    assertSame(frame.array(), event.buffer().array());
    assertStamped(event, 40);

    ByteBuffer padded = ByteBuffer.allocate(1 << 10).put(produced()).flip();
    gathered.add(RecordBatch.at(padded, 0), true);
    assertNotSame(padded.array(), gathered.drainNextWrite().buffer().array());
  }

  @Test
  void several_batches_share_one_array() {
    gathered.add(RecordBatch.at(produced(), 0));
    gathered.add(RecordBatch.at(produced(), 0));
    gathered.add(RecordBatch.at(produced(), 0));

    assertStamped(gathered.drainNextWrite(), 40, 42, 44);
    assertTrue(gathered.isEmpty());
  }

  private static void assertStamped(ParsedBatches event, long... baseOffsets) {
    List<RecordBatch> batches = event.list();
    assertEquals(event.buffer(), RecordBatches.join(batches));
    assertEquals(baseOffsets.length, batches.size());
    for (int i = 0; i < baseOffsets.length; i++) {
      batches.get(i).validate();
      assertEquals(baseOffsets[i], batches.get(i).baseOffset());
      assertEquals(EPOCH, batches.get(i).leaderEpoch());
    }
  }
}
