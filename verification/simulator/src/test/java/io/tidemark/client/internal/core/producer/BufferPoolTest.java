package io.tidemark.client.internal.core.producer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.tidemark.client.internal.core.producer.ProducerEffect.SendBatch;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

class BufferPoolTest {
  private static final int BYTES = 100_000;

  private final BufferPool pool = new BufferPool();

  @Test
  void the_most_recently_released_array_of_a_size_class_is_reused_first() {
    byte[] first = pool.acquire(BYTES);
    byte[] second = pool.acquire(BYTES);
    pool.release(second);
    pool.release(first);

    assertSame(first, pool.acquire(BYTES - 1));
    assertSame(second, pool.acquire(BYTES));
    assertNotSame(first, pool.acquire(BYTES));
  }

  @Test
  void an_array_from_the_pool_has_at_least_the_requested_capacity() {
    for (int bytes = 1; bytes < 3 * BufferPool.MAX_FREE_BYTES; bytes = bytes * 3 / 2 + 1) {
      pool.release(new byte[bytes]);
      byte[] array = pool.acquire(bytes);
      assertThat(array.length)
          .as(bytes + " bytes, " + array.length + " taken")
          .isGreaterThanOrEqualTo(bytes);
      pool.release(array);
    }
  }

  @Test
  void small_arrays_are_not_pooled() {
    byte[] small = pool.acquire(BufferPool.MIN_BYTES - 1);
    pool.release(small);

    assertNotSame(small, pool.acquire(BufferPool.MIN_BYTES - 1));
  }

  @Test
  void a_full_pool_drops_released_arrays_until_an_array_is_taken_from_it() {
    byte[] fillingThePool = pool.acquire(BufferPool.MAX_FREE_BYTES);
    byte[] extra = pool.acquire(BufferPool.MIN_BYTES);

    pool.release(fillingThePool);
    pool.release(extra);
    assertNotSame(extra, pool.acquire(BufferPool.MIN_BYTES));

    assertSame(fillingThePool, pool.acquire(BufferPool.MAX_FREE_BYTES));
    pool.release(extra);
    assertSame(extra, pool.acquire(BufferPool.MIN_BYTES));
  }

  @Test
  void an_array_that_is_larger_than_the_pool_limit_is_not_pooled() {
    byte[] oversized = pool.acquire(BufferPool.MAX_FREE_BYTES + 1);
    pool.release(oversized);

    assertNotSame(oversized, pool.acquire(BufferPool.MAX_FREE_BYTES));
  }

  @Test
  void clearing_a_full_pool_drops_its_arrays_and_makes_room_for_new_arrays() {
    byte[] fillingThePool = pool.acquire(BufferPool.MAX_FREE_BYTES);
    byte[] later = pool.acquire(BufferPool.MIN_BYTES);
    pool.release(fillingThePool);

    pool.clear();
    pool.release(later);

    assertNotSame(fillingThePool, pool.acquire(BufferPool.MAX_FREE_BYTES));
    assertSame(later, pool.acquire(BufferPool.MIN_BYTES));
  }

  @Test
  void an_array_that_a_batch_outgrew_returns_to_the_pool_at_once() {
    byte[] first = pool.acquire(BufferPool.MIN_BYTES);
    pool.release(first);
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, pool, first.length);

    builder.append(1, null, ByteBuffer.allocate(1_000), List.of());
    builder.append(1, null, ByteBuffer.allocate(BYTES), List.of());

    assertSame(first, pool.acquire(BufferPool.MIN_BYTES));
    Arrays.fill(first, (byte) 7);
    ByteBuffer built = builder.build(0, -1);
    RecordBatch.at(built, 0).validate();
    pool.release(built.array());
    assertSame(built.array(), pool.acquire(BYTES));
  }

  @Test
  void the_array_of_an_acknowledged_batch_is_reused_unless_the_batch_was_retried() {
    ProducerFixture producer = ProducerFixture.ready(ProducerFixture.lingering(0));
    List<byte[]> arrays = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      producer.send("x".repeat(40_000));
      producer.advanceMillis(1);
      SendBatch batch = only(producer.drainSentBatches());
      assertEquals(1, ProducerFixture.batchOf(batch).recordCount());
      ProducerFixture.batchOf(batch).validate();
      arrays.add(batch.request().batches().array());
      if (i == 2) {
        producer.reject(batch, ErrorCode.NOT_LEADER_OR_FOLLOWER);
        producer.advanceMillis(50);
        batch = only(producer.drainSentBatches());
      }
      producer.acknowledge(batch, i);
    }
    assertSame(arrays.get(1), arrays.get(2));
    assertNotSame(arrays.get(2), arrays.get(3));
  }

  private static SendBatch only(List<SendBatch> batches) {
    assertEquals(1, batches.size());
    return batches.get(0);
  }
}
