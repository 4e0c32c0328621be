package io.tidemark.internal.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.internal.backup.archive.store.TransferMemory;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReservingBatchSourceTest {
  private static final int OBJECT_BYTES = 1 << 20;
  private static final int BATCH_BYTES = batchAt(0).sizeInBytes();

  private final AtomicLong reserved = new AtomicLong();
  private final TransferMemory memory = new TransferMemory(4 * OBJECT_BYTES, reserved::addAndGet);

  private static RecordBatch batchAt(long offset) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 2_048);
    builder.append(0, null, ByteBuffer.allocate(1_000), List.of());
    return RecordBatch.at(builder.build(offset, 0), 0);
  }

  private static ByteBuffer read(long from, long limit, int maxBytes) {
    long until = Math.min(limit, from + Math.max(1, maxBytes / BATCH_BYTES));
    return RecordBatches.join(
        LongStream.range(from, until).mapToObj(ReservingBatchSourceTest::batchAt).toList());
  }

  @ParameterizedTest
  @CsvSource({"1, 16384", "100, 200000", "5000, 1048576"})
  void an_upload_reads_the_same_batches_and_reserves_little_more_than_their_size(
      long batches, long maxReserved) {
    try (var reservation = memory.reserve(ReservingBatchSource.initialBytes(OBJECT_BYTES))) {
      ByteBuffer read =
          new ReservingBatchSource(ReservingBatchSourceTest::read, reservation, OBJECT_BYTES)
              .read(0, batches, OBJECT_BYTES / 2);

      assertEquals(read(0, batches, OBJECT_BYTES / 2), read);
      assertThat(reserved.get())
          .isBetween(Math.min(OBJECT_BYTES, batches * BATCH_BYTES), maxReserved);
    }
    assertEquals(0, reserved.get());
  }

  @Test
  void a_fifth_full_object_waits_until_another_upload_has_ended() throws InterruptedException {
    var four = IntStream.range(0, 4).mapToObj(_ -> memory.reserve(OBJECT_BYTES)).toList();
    Thread fifth = Thread.ofPlatform().start(() -> memory.reserve(OBJECT_BYTES).close());
    await().atMost(Duration.ofMinutes(1)).until(() -> fifth.getState() == Thread.State.WAITING);

    four.getFirst().close();

    assertTrue(fifth.join(Duration.ofMinutes(1)));
  }
}
