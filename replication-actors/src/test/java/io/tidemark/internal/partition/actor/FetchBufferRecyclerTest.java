package io.tidemark.internal.partition.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.channel.socket.FrameBufferPool;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.record.ParsedBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FetchBufferRecyclerTest {
  private final List<byte[]> pool = new ArrayList<>();
  private final FetchBufferRecycler frame = new FetchBufferRecycler(pool::add);
  private final ByteBuffer records = ByteBuffer.allocate(FrameBufferPool.MIN_BYTES);
  private final BatchesAppended event = new BatchesAppended(new ParsedBatches(records.slice()), 0);

  @Test
  void a_fetch_buffer_is_returned_to_the_pool_once_after_its_records_are_written() {
    frame.markForRecycling(records, 0);

    assertTrue(frame.tryRecycle(event));
    assertFalse(frame.tryRecycle(event));
    assertEquals(List.of(records.array()), pool);
  }

  @Test
  void no_buffer_is_recycled_if_another_response_arrived_during_the_write() {
    frame.markForRecycling(records, 0);
    frame.markForRecycling(ByteBuffer.allocate(FrameBufferPool.MIN_BYTES), 0);

    assertFalse(frame.tryRecycle(event));
    assertEquals(List.of(), pool);
  }

  @Test
  void a_buffer_is_not_recycled_after_a_partition_state_change() {
    frame.markForRecycling(records, 0);
    frame.cancel();

    assertFalse(frame.tryRecycle(event));
  }

  @Test
  void buffers_are_not_recycled_while_the_replica_has_recent_readers() {
    frame.recordRead(0);
    frame.markForRecycling(records, 1);
    assertFalse(frame.tryRecycle(event));

    frame.markForRecycling(records, TimeUnit.MINUTES.toNanos(1));
    assertTrue(frame.tryRecycle(event));
  }
}
