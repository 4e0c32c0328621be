package io.tidemark.internal.replica.actor;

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
  void a_written_frame_is_returned_once() {
    frame.received(records, 0);

    assertTrue(frame.release(event));
    assertFalse(frame.release(event));
    assertEquals(List.of(records.array()), pool);
  }

  @Test
  void an_answer_that_waits_behind_the_write_is_kept() {
    frame.received(records, 0);
    frame.received(ByteBuffer.allocate(FrameBufferPool.MIN_BYTES), 0);

    assertFalse(frame.release(event));
    assertEquals(List.of(), pool);
  }

  @Test
  void a_replica_that_may_have_led_meanwhile_keeps_it() {
    frame.received(records, 0);
    frame.viewChanged();

    assertFalse(frame.release(event));
  }

  @Test
  void records_go_to_the_cache_until_the_readers_have_left() {
    frame.read(0);
    frame.received(records, 1);
    assertFalse(frame.release(event));

    frame.received(records, TimeUnit.MINUTES.toNanos(1));
    assertTrue(frame.release(event));
  }
}
