package io.tidemark.internal.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.xerial.snappy.Snappy;

class HostileBatchTest {

  @ParameterizedTest
  @EnumSource
  void a_record_count_beyond_the_payload_is_rejected_before_anything_is_allocated(
      Compression compression) {
    ByteBuffer bytes = Batches.batch(compression, "a");
    bytes.putInt(BatchLayout.RECORD_COUNT, Integer.MAX_VALUE);
    bytes.putInt(BatchLayout.LAST_OFFSET_DELTA, Integer.MAX_VALUE);

    RecordBatch batch = RecordBatch.at(Batches.withValidChecksum(bytes), 0);

    batch.validate();
    assertRejected("2147483647 records cannot fit", batch);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  @Tag("long")
  void a_decompression_bomb_stops_at_the_size_limit(Compression compression) {
    GrowableByteArray zeros = new GrowableByteArray(80 << 20, 0);
    zeros.advance(80 << 20);
    GrowableByteArray bomb = new GrowableByteArray(0, 0);
    CompressionCodec.of(compression).compress(zeros, bomb);
    byte[] payload = Arrays.copyOf(bomb.array(), bomb.size());

    RecordBatch batch = RecordBatch.at(Batches.withPayload(compression, 1, payload), 0);

    batch.validate();
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long cpuNanos =
        assertTimeoutPreemptively(
            Duration.ofMinutes(2),
            () -> {
              long before = threads.getCurrentThreadCpuTime();
              assertRejected("decompress to more than the limit of 67108864", batch);
              return threads.getCurrentThreadCpuTime() - before;
            });
    assertThat(Duration.ofNanos(cpuNanos)).isLessThan(Duration.ofSeconds(10));
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void records_decompress_up_to_the_size_limit_and_not_one_byte_more(Compression compression) {
    ByteBuffer bytes = Batches.batch(compression, "v".repeat(5_000));
    int unpacked = Batches.batch(Compression.NONE, "v".repeat(5_000)).limit() - 61;
    RecordBatch batch = RecordBatch.at(bytes, 0);

    assertEquals(1, batch.records(unpacked).size());
    assertThrows(CorruptRecordException.class, () -> batch.records(unpacked - 1));
    assertThrows(CorruptRecordException.class, () -> batch.records(0));
  }

  @ParameterizedTest
  @ValueSource(shorts = {5, 6, 7})
  void the_error_for_an_unknown_codec_names_its_id(short codec) {
    ByteBuffer bytes = Batches.batch(Compression.NONE, "a");
    bytes.putShort(BatchLayout.ATTRIBUTES, codec);

    RecordBatch batch = RecordBatch.at(Batches.withValidChecksum(bytes), 0);

    var rejection = assertThrows(CorruptRecordException.class, batch::validate);
    assertThat(rejection.getMessage()).contains("unknown compression codec " + codec);
  }

  @Test
  void
      a_snappy_block_that_declares_more_than_it_can_hold_is_rejected_before_anything_is_allocated() {
    byte[] twoMillion = {(byte) 0x80, (byte) 0x89, 0x7a, 0, 'a'};

    RecordBatch batch = RecordBatch.at(Batches.withPayload(Compression.SNAPPY, 1, twoMillion), 0);

    assertRejected("5 compressed bytes cannot contain 2000000 bytes", batch);
  }

  @Test
  void snappy_without_block_framing_is_readable() throws IOException {
    ByteBuffer plain = Batches.batch(Compression.NONE, "a", "b");
    byte[] records = new byte[plain.limit() - RecordBatch.HEADER_BYTES];
    plain.get(RecordBatch.HEADER_BYTES, records);

    byte[] packed = Snappy.compress(records);

    ByteBuffer batch = Batches.withPayload(Compression.SNAPPY, 2, packed);
    assertEquals(2, RecordBatch.at(batch, 0).records().size());
  }

  @ParameterizedTest
  @ValueSource(ints = {Integer.MIN_VALUE, -12, -1, 0, 48, 1_000, Integer.MAX_VALUE})
  void an_impossible_declared_length_is_rejected(int length) {
    ByteBuffer bytes = Batches.batch(Compression.NONE, "a").putInt(BatchLayout.LENGTH, length);

    assertThrows(CorruptRecordException.class, () -> RecordBatch.at(bytes, 0));
  }

  @ParameterizedTest
  @ValueSource(bytes = {0, 1, 3, -1})
  void a_batch_with_another_magic_byte_is_rejected(byte magic) {
    ByteBuffer bytes = Batches.batch(Compression.NONE, "a").put(BatchLayout.MAGIC, magic);

    var rejection = assertThrows(CorruptRecordException.class, () -> RecordBatch.at(bytes, 0));
    assertThat(rejection.getMessage()).contains("magic " + magic);
  }

  @ParameterizedTest
  @CsvSource({"-1,1", "0,-1", "0,2", "-2147483648,0", "5,7"})
  void a_record_count_that_contradicts_the_last_offset_delta_is_rejected(
      int lastOffsetDelta, int count) {
    ByteBuffer bytes = Batches.batch(Compression.NONE, "a");
    bytes.putInt(BatchLayout.LAST_OFFSET_DELTA, lastOffsetDelta);
    bytes.putInt(BatchLayout.RECORD_COUNT, count);
    RecordBatch batch = RecordBatch.at(Batches.withValidChecksum(bytes), 0);

    assertThrows(CorruptRecordException.class, batch::validate);
    assertThrows(CorruptRecordException.class, batch::records);
  }

  @ParameterizedTest
  @ValueSource(longs = {-1, Long.MIN_VALUE, Long.MAX_VALUE})
  void a_negative_or_overflowing_base_offset_is_rejected(long baseOffset) {
    ByteBuffer bytes = Batches.batch(Compression.NONE, "a").putLong(0, baseOffset);

    var rejection =
        assertThrows(CorruptRecordException.class, () -> RecordBatch.at(bytes, 0).validate());
    assertThat(rejection.getMessage()).contains("batch at offset " + baseOffset);
  }

  @Test
  void bytes_after_the_last_record_are_rejected() {
    byte[] record = {12, 0, 0, 0, 1, 1, 0};

    assertEquals(1, records(record, 1));
    int[] recordAndOneByte = {12, 0, 0, 0, 1, 1, 0, 0};
    assertRejected("1 extra bytes after", RecordBatch.at(batchWithPayload(1, recordAndOneByte), 0));
  }

  @Test
  void offset_deltas_that_do_not_increase_are_rejected() {
    int[] twice = {12, 0, 0, 0, 1, 1, 0, 12, 0, 0, 0, 1, 1, 0};

    assertRejected("offset delta is 0", RecordBatch.at(batchWithPayload(2, twice), 0));
  }

  @Test
  void an_unterminated_varint_is_rejected() {
    int[] endless = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

    assertRejected("varint", RecordBatch.at(batchWithPayload(1, endless), 0));
  }

  @Test
  void a_field_that_reaches_into_the_next_record_is_rejected() {
    int[] keyTooLong = {12, 0, 0, 0, 20, 1, 0, 12, 0, 0, 2, 1, 1, 0};

    assertRejected("key has length 10", RecordBatch.at(batchWithPayload(2, keyTooLong), 0));
  }

  @Test
  void a_header_without_a_key_is_rejected() {
    int[] absentKey = {16, 0, 0, 0, 1, 1, 2, 1, 1};

    assertRejected("header key has length -1", RecordBatch.at(batchWithPayload(1, absentKey), 0));
  }

  @Test
  void bytes_after_the_headers_of_a_record_are_rejected() {
    int[] oneByteMore = {14, 0, 0, 0, 1, 1, 0, 0};

    assertRejected(
        "1 extra bytes after its headers", RecordBatch.at(batchWithPayload(1, oneByteMore), 0));
  }

  @Test
  void a_header_count_beyond_the_record_is_rejected_before_anything_is_allocated() {
    int[] countless = {20, 0, 0, 0, 1, 1, 0xfe, 0xff, 0xff, 0xff, 0x0f};

    assertRejected(
        "2147483647 headers do not fit into 0 bytes",
        RecordBatch.at(batchWithPayload(1, countless), 0));
  }

  @Test
  void an_offset_delta_beyond_the_batch_is_rejected() {
    int[] beyond = {12, 0, 0, 2, 1, 1, 0};

    assertRejected("offset delta is 1", RecordBatch.at(batchWithPayload(1, beyond), 0));
  }

  private static int records(byte[] payload, int count) {
    ByteBuffer bytes = Batches.withPayload(Compression.NONE, count, payload);
    return RecordBatch.at(bytes, 0).records().size();
  }

  /**
   * Returns a batch with these bytes as its records. A record consists of its length, attributes,
   * timestamp delta, offset delta, key length, value length and header count. The numbers are
   * zigzag varints, so 12 means 6, and 1 means −1 (no key or no value).
   */
  private static ByteBuffer batchWithPayload(int count, int... payload) {
    byte[] bytes = new byte[payload.length];
    for (int i = 0; i < payload.length; i++) {
      bytes[i] = (byte) payload[i];
    }
    return Batches.withPayload(Compression.NONE, count, bytes);
  }

  private static void assertRejected(String reason, RecordBatch batch) {
    var rejection = assertThrows(CorruptRecordException.class, batch::records);
    assertTrue(rejection.getMessage().contains(reason), rejection.getMessage());
  }
}
