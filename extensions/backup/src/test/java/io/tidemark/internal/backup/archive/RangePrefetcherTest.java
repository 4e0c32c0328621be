package io.tidemark.internal.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.common.Compression;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.RecordBatchBuilder;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

/**
 * Reads from a model of a distant store, in which a request takes 30 ms and then delivers 80 MB/s.
 */
class RangePrefetcherTest {
  private static final int RANGES_PER_OBJECT = 4;
  private static final int RANGES = 4 * RANGES_PER_OBJECT;
  private static final MemoryStore STORE = new MemoryStore();
  private static final CoveringObjects COVER = upload();

  private final Map<String, Long> trailerArrivesAt = new HashMap<>();
  private final Map<Long, Long> rangeArrivesAt = new HashMap<>();
  private long nowMs;
  private int requests;
  private boolean isDown;

  private final RangePrefetcher prefetcher = new RangePrefetcher(ObjectPrefetcher.Threads.NONE);
  private final MemoryAccount memory =
      MemoryBudget.unlimited().open(MemoryCategory.ARCHIVE, "test");
  private final PartitionFolder folder =
      folderIn(
          new MemoryStore(STORE) {
            @Override
            public ByteBuffer get(String name, long position, int maxBytes) {
              if (isDown) {
                throw new ObjectStoreException("the store is down", null);
              }
              requests++;
              ByteBuffer bytes = super.get(name, position, maxBytes).slice();
              long takes = 30 + bytes.remaining() / 80_000;
              if (bytes.remaining() < 1 << 20) {
                trailerArrivesAt.put(name, nowMs + takes);
              } else {
                rangeArrivesAt.put(
                    bytes.getLong(0), Math.max(nowMs, trailerArrivesAt.get(name)) + takes);
              }
              return bytes;
            }
          });

  private static PartitionFolder folderIn(MemoryStore store) {
    return PartitionFolder.of(store, new UUID(1, 1), new UUID(2, 2), 0);
  }

  /** Each range has one record. */
  private static CoveringObjects upload() {
    LogState log = LogState.EMPTY;
    for (int first = 0; first < RANGES; first += RANGES_PER_OBJECT) {
      Map<Long, ByteBuffer> batches = new HashMap<>();
      for (long offset = first; offset < first + RANGES_PER_OBJECT; offset++) {
        var builder = new RecordBatchBuilder(Compression.NONE, 4_000_100);
        builder.append(0, null, ByteBuffer.allocate(4_000_000), List.of());
        batches.put(offset, builder.build(offset, 0));
        log = log.apply(new LogEvent.BatchesAppended(batches.get(offset), offset + 1));
      }
      new ObjectUpload(log, first, log.endOffset(), ProducerStates.EMPTY, null, 16 << 20)
          .run((from, limit, maxBytes) -> batches.get(from), folderIn(STORE), 0);
    }
    return ArchiveListing.list(folderIn(STORE)).selectCovering(LogRange.of(log, RANGES));
  }

  @AfterAll
  static void freeTheHeap() {
    COVER.objects().forEach(name -> STORE.delete(folderIn(STORE).path() + name));
  }

  /** Returns the modelled time that the reads took. */
  private long read(long from, long until) {
    long began = nowMs;
    for (long offset = from; offset < until; offset++) {
      assertThat(prefetcher.read(folder, COVER, offset).getLong(0)).isEqualTo(offset);
      nowMs = Math.max(nowMs, rangeArrivesAt.get(offset));
      assertThat(memory.bytes()).isLessThanOrEqualTo(16 << 20);
    }
    return nowMs - began;
  }

  @Test
  void prefetching_is_three_times_as_fast_with_the_same_number_of_requests() {
    long oneByOne = read(0, RANGES);
    int requestsOneByOne = requests;
    prefetcher.start(memory);

    assertThat(read(0, RANGES)).isLessThan(oneByOne / 3);
    assertThat(requests).isEqualTo(2 * requestsOneByOne);
    assertThat(memory.bytes()).isZero();
  }

  @Test
  void prefetched_ranges_count_against_the_memory_budget_until_the_prefetcher_stops() {
    prefetcher.start(memory);
    read(0, 2);
    assertThat(memory.bytes()).isGreaterThan(16_000_000);

    prefetcher.stop();
    read(2, 3);

    assertThat(memory.bytes()).isZero();
  }

  @Test
  void no_range_is_prefetched_without_room_in_the_memory_budget() {
    prefetcher.start(new MemoryBudget(16 << 20).open(MemoryCategory.ARCHIVE, "test"));

    read(0, 2);

    assertThat(rangeArrivesAt).containsOnlyKeys(0L, 1L);
  }

  @Test
  void an_object_store_outage_during_prefetching_fails_only_the_first_affected_read() {
    prefetcher.start(memory);
    read(0, 2);
    isDown = true;
    read(2, 6);
    isDown = false;

    assertThatThrownBy(() -> read(6, 7)).isInstanceOf(ObjectStoreException.class);
    read(6, RANGES);
  }
}
