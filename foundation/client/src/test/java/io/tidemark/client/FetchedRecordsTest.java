package io.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.internal.consumer.FetchMemoryLimiter;
import io.tidemark.client.internal.consumer.StartTimeFilter;
import io.tidemark.common.Compression;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.serialization.Deserializer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class FetchedRecordsTest {
  static ByteBuffer batch(long baseOffset, int records, int epoch) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    for (int i = 0; i < records; i++) {
      batch.append(/* timestamp= */ 0, /* key= */ null, /* value= */ null, List.of());
    }
    return batch.build(baseOffset, epoch);
  }

  private static ByteBuffer marker(long offset, int epoch) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    batch
        .setProducer(/* producerId= */ 7, /* producerEpoch= */ (short) 0, /* baseSequence= */ -1)
        .append(/* timestamp= */ 0, /* key= */ null, /* value= */ null, List.of());
    return batch.buildControl(offset, epoch);
  }

  /** A batch that covers more offsets than it has records, as compaction leaves it. */
  private static ByteBuffer compactedBatch(long baseOffset, int records, int offsets) {
    ByteBuffer batch = batch(baseOffset, Math.max(1, records), /* epoch= */ 1).slice();
    if (records == 0) {
      batch.limit(RecordBatch.HEADER_BYTES).putInt(8, batch.limit() - 12).putInt(57, 0);
    }
    batch.putInt(23, offsets - 1);
    CRC32C checksum = new CRC32C();
    checksum.update(batch.slice(21, batch.limit() - 21));
    return batch.putInt(17, (int) checksum.getValue());
  }

  static FetchedRecords fetched(long highWatermark, ByteBuffer... batches) {
    ByteBuffer all = ByteBuffer.allocate(64 << 10);
    List.of(batches).forEach(all::put);
    FetchResponse response =
        FetchResponse.of(
                highWatermark, /* logStartOffset= */ 0, /* leaderId= */ 1, /* leaderEpoch= */ 9)
            .withRecords(all.flip());
    return new FetchedRecords("orders", new UUID(1, 1), 0, response, 0, Long.MAX_VALUE);
  }

  private static List<Long> nextOffsets(FetchedRecords records) {
    List<Long> found = new ArrayList<>();
    records.forEachRemaining(record -> found.add(record.nextOffset()));
    return found;
  }

  @Test
  void the_next_offset_after_a_batch_skips_the_transaction_markers_that_follow() {
    assertEquals(
        List.of(1L, 4L, 5L),
        nextOffsets(
            fetched(
                /* highWatermark= */ 5,
                batch(/* baseOffset= */ 0, /* records= */ 2, /* epoch= */ 1),
                marker(/* offset= */ 2, /* epoch= */ 1),
                marker(/* offset= */ 3, /* epoch= */ 1),
                batch(/* baseOffset= */ 4, /* records= */ 1, /* epoch= */ 1))));
  }

  @Test
  void the_next_offset_after_a_batch_skips_compacted_offsets_and_empty_batches() {
    assertEquals(
        List.of(1L, 9L),
        nextOffsets(
            fetched(
                /* highWatermark= */ 9,
                compactedBatch(/* baseOffset= */ 0, /* records= */ 2, /* offsets= */ 5),
                compactedBatch(/* baseOffset= */ 5, /* records= */ 0, /* offsets= */ 4))));
  }

  @Test
  void the_next_offset_does_not_skip_a_marker_in_a_later_leader_epoch_or_at_the_high_watermark() {
    assertEquals(
        List.of(1L),
        nextOffsets(
            fetched(
                /* highWatermark= */ 2,
                batch(/* baseOffset= */ 0, /* records= */ 1, /* epoch= */ 1),
                marker(/* offset= */ 1, /* epoch= */ 2))));
    assertEquals(
        List.of(1L),
        nextOffsets(
            fetched(
                /* highWatermark= */ 1,
                batch(/* baseOffset= */ 0, /* records= */ 1, /* epoch= */ 1),
                marker(/* offset= */ 1, /* epoch= */ 1))));
  }

  @Test
  void a_deserializer_does_not_consume_the_bytes_of_the_raw_record() {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    batch.append(/* timestamp= */ 0, /* key= */ null, UTF_8.encode("tea"), List.of());
    FetchedRecords records = fetched(/* highWatermark= */ 1, batch.build(0, 1));

    assertTrue(records.hasNext());
    assertEquals(
        't', records.peek(Deserializer.string(), (topic, data) -> (char) data.get()).value());
    assertEquals(UTF_8.encode("tea"), records.next().value());
  }

  @Test
  void a_compressed_batch_that_exceeds_the_memory_is_read_in_parts_without_losing_a_record() {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.GZIP, 1 << 20);
    for (int i = 0; i < 300; i++) {
      batch.append(
          /* timestamp= */ i, /* key= */ null, ByteBuffer.allocate(10_000).putInt(0, i), List.of());
    }
    FetchedRecords records =
        fetched(
            /* highWatermark= */ 301, batch.build(0, 1), marker(/* offset= */ 300, /* epoch= */ 1));
    FetchMemoryLimiter memory = new FetchMemoryLimiter(1 << 20);
    records.chargeTo(memory.newOpenedBatch());

    for (int i = 0; i < 300; i++) {
      var record = records.next();
      assertEquals(i, record.offset());
      assertEquals(i, record.timestamp());
      assertEquals(i, record.value().getInt());
      assertEquals(i == 299 ? 301 : i + 1, record.nextOffset());
      assertThat(memory.bufferedBytes()).isBetween(10_000L, 256L << 10);
    }
    assertThat(records.hasNext()).isFalse();
  }

  private static FetchedRecords withTimestamps(long... timestamps) {
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    for (long timestamp : timestamps) {
      batch.append(timestamp, /* key= */ null, /* value= */ null, List.of());
    }
    return fetched(timestamps.length, batch.build(0, 1));
  }

  @Test
  void a_replay_drops_older_records_only_until_the_first_record_at_its_time() {
    var filter = new StartTimeFilter(/* startTimeMs= */ 50, /* highWatermark= */ 4);

    assertEquals(List.of(3L, 4L), nextOffsets(withTimestamps(10, 49, 50, 20).startingAt(filter)));
  }

  @Test
  void a_replay_keeps_the_records_that_were_written_after_its_start() {
    var filter = new StartTimeFilter(/* startTimeMs= */ 50, /* highWatermark= */ 2);

    assertEquals(List.of(3L), nextOffsets(withTimestamps(10, 20, 30).startingAt(filter)));
  }
}
