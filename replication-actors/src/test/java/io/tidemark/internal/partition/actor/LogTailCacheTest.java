package io.tidemark.internal.partition.actor;

import static io.tidemark.internal.partition.ScenarioBatches.numberedBatch;
import static io.tidemark.internal.partition.ScenarioBatches.records;
import static io.tidemark.internal.partition.ScenarioBatches.storedBatch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LogTailCacheTest {
  private static final int MAX_BYTES = 1 << 20;
  private final LogTailCache cache =
      new LogTailCache(new LogTailCache.Budget(new MemoryBudget(10 << 20)));

  @Test
  void appended_batches_are_readable_from_any_offset() {
    cache.append(twoRecordsAt(0), 0);
    cache.append(twoRecordsAt(2), 0);

    assertEquals(4, records(cache.read(/* fromOffset= */ 1, /* limit= */ 4, MAX_BYTES)).size());
    assertEquals(
        List.of("2@0 r2", "3@0 r3"),
        records(cache.read(/* fromOffset= */ 2, /* limit= */ 4, MAX_BYTES)));
  }

  @Test
  void a_read_returns_at_least_one_batch_and_respects_the_size_limit() {
    cache.append(oneRecordAt(0), 0);
    cache.append(oneRecordAt(1), 0);

    assertEquals(
        List.of("0@0 r0"),
        records(cache.read(/* fromOffset= */ 0, /* limit= */ 2, /* maxBytes= */ 1)));
  }

  @Test
  void a_read_returns_no_records_at_or_above_the_limit_offset() {
    cache.append(oneRecordAt(0), 0);
    cache.append(oneRecordAt(1), 0);

    assertEquals(
        List.of("0@0 r0"), records(cache.read(/* fromOffset= */ 0, /* limit= */ 1, MAX_BYTES)));
  }

  @Test
  void a_read_before_the_cached_range_is_a_cache_miss() {
    cache.append(oneRecordAt(5), 0);

    assertNull(cache.read(/* fromOffset= */ 4, /* limit= */ 6, MAX_BYTES));
  }

  @Test
  void truncated_batches_are_removed_and_their_replacements_are_read() {
    cache.append(oneRecordAt(0), 0);
    cache.append(RecordBatches.parse(storedBatch(0, 1, "cut")), 0);
    cache.truncate(1);
    cache.append(RecordBatches.parse(storedBatch(1, 1, "new")), 0);

    assertEquals(
        List.of("0@0 r0", "1@1 new"),
        records(cache.read(/* fromOffset= */ 0, /* limit= */ 2, MAX_BYTES)));
  }

  @Test
  void the_oldest_batches_are_evicted_when_the_node_exceeds_its_cache_limit() {
    LogTailCache small = new LogTailCache(new LogTailCache.Budget(new MemoryBudget(1_500)));
    small.append(oneRecordAt(0), 0);
    small.append(oneRecordAt(1), 0);
    small.append(oneRecordAt(2), 0);

    assertNull(small.read(/* fromOffset= */ 0, /* limit= */ 3, MAX_BYTES));
    assertNotNull(small.read(/* fromOffset= */ 2, /* limit= */ 3, MAX_BYTES));
  }

  @Test
  void a_cleared_cache_releases_its_memory_to_other_logs() {
    LogTailCache.Budget budget = new LogTailCache.Budget(new MemoryBudget(1_500));
    LogTailCache other = new LogTailCache(budget);
    other.append(twoRecordsAt(0), 0);
    LogTailCache mine = new LogTailCache(budget);
    other.clear();

    mine.append(oneRecordAt(0), 0);
    mine.append(oneRecordAt(1), 0);

    assertNotNull(mine.read(/* fromOffset= */ 0, /* limit= */ 2, MAX_BYTES));
  }

  @Test
  void the_cache_of_an_idle_log_expires_and_releases_its_memory_to_other_logs() {
    long second = TimeUnit.SECONDS.toNanos(1);
    LogTailCache.Budget budget = new LogTailCache.Budget(new MemoryBudget(1_500));
    LogTailCache idle = new LogTailCache(budget);
    idle.append(twoRecordsAt(0), second);
    assertTrue(idle.expire(second));

    assertFalse(idle.expire(2 * second));

    LogTailCache busy = new LogTailCache(budget);
    busy.append(oneRecordAt(0), 0);
    busy.append(oneRecordAt(1), 0);
    assertNotNull(busy.read(/* fromOffset= */ 0, /* limit= */ 2, MAX_BYTES));
  }

  @Test
  void old_batches_are_evicted_when_new_batches_arrive() {
    long second = TimeUnit.SECONDS.toNanos(1);
    cache.append(oneRecordAt(0), 0);
    cache.append(oneRecordAt(1), second);
    assertNotNull(cache.read(/* fromOffset= */ 0, /* limit= */ 2, MAX_BYTES));

    cache.append(oneRecordAt(2), 2 * second);

    assertNull(cache.read(/* fromOffset= */ 0, /* limit= */ 3, MAX_BYTES));
    assertEquals(2, records(cache.read(/* fromOffset= */ 1, /* limit= */ 3, MAX_BYTES)).size());
  }

  @Test
  void a_batch_appended_after_a_truncation_is_cached_even_if_all_remaining_batches_have_expired() {
    long second = TimeUnit.SECONDS.toNanos(1);
    cache.append(oneRecordAt(0), 0);
    cache.append(oneRecordAt(1), 0);
    cache.append(oneRecordAt(2), second);
    cache.truncate(1);

    cache.append(RecordBatches.parse(storedBatch(1, 1, "new")), 2 * second);

    assertEquals(
        List.of("1@1 new"), records(cache.read(/* fromOffset= */ 1, /* limit= */ 2, MAX_BYTES)));
  }

  @Test
  void a_large_batch_is_not_copied_to_join_it_with_a_batch_in_another_buffer() {
    String much = "x".repeat(130 << 10);
    cache.append(RecordBatches.parse(storedBatch(0, 0, much)), 0);
    cache.append(RecordBatches.parse(storedBatch(0, 1, "elsewhere")), 0);

    assertEquals(
        List.of("0@0 " + much),
        records(cache.read(/* fromOffset= */ 0, /* limit= */ 2, MAX_BYTES)));
    assertEquals(
        List.of("1@0 elsewhere"),
        records(cache.read(/* fromOffset= */ 1, /* limit= */ 2, MAX_BYTES)));
  }

  @Test
  void batches_appended_together_are_returned_together_and_share_their_memory() {
    String much = "x".repeat(130 << 10);
    ByteBuffer first = storedBatch(0, 0, much);
    ByteBuffer second = storedBatch(0, 1, "behind it");
    ByteBuffer event = ByteBuffer.allocate(first.remaining() + second.remaining());
    event.put(first).put(second).flip();
    cache.append(RecordBatches.parse(event), 0);

    ByteBuffer read = cache.read(/* fromOffset= */ 0, /* limit= */ 2, MAX_BYTES);
    event.put(event.limit() - 1, (byte) '!');

    assertEquals(event, read);
  }

  @Test
  void the_last_batches_of_many_logs_stay_within_the_limit() {
    MemoryBudget memory = new MemoryBudget(10 << 20);
    LogTailCache.Budget budget = new LogTailCache.Budget(memory);

    for (int log = 0; log < 20; log++) {
      new LogTailCache(budget)
          .append(RecordBatches.parse(storedBatch(0, 0, "x".repeat(200_000))), 0);
    }

    assertEquals(4, memory.usedBytes(MemoryCategory.TAIL_CACHE) / 200_000);
  }

  @Test
  void a_log_with_small_batches_keeps_them_while_another_log_fills_the_cache() {
    LogTailCache.Budget budget = new LogTailCache.Budget(new MemoryBudget(10 << 20));
    new LogTailCache(budget).append(RecordBatches.parse(storedBatch(0, 0, "x".repeat(917_000))), 0);
    LogTailCache small = new LogTailCache(budget);

    for (int offset = 0; offset < 10_000; offset++) {
      small.append(oneRecordAt(offset), 0);
    }

    assertNotNull(small.read(/* fromOffset= */ 9_900, /* limit= */ 10_000, MAX_BYTES));
    assertNull(small.read(/* fromOffset= */ 8_000, /* limit= */ 10_000, MAX_BYTES));
  }

  private static List<RecordBatch> oneRecordAt(long offset) {
    return RecordBatches.parse(numberedBatch(/* epoch= */ 0, offset, /* count= */ 1));
  }

  private static List<RecordBatch> twoRecordsAt(long baseOffset) {
    return RecordBatches.parse(numberedBatch(/* epoch= */ 0, baseOffset, /* count= */ 2));
  }
}
