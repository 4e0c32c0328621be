package io.tidemark.internal.record;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.ReadOnlyBufferException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ProducedBatchesTest {
  private static final int LIMIT = 1_000;

  @ParameterizedTest
  @EnumSource
  void batches_from_the_builder_are_accepted(Compression compression) {
    ByteBuffer batch = Batches.batch(compression, "a", "b", "c");

    RecordBatches.validateProduced(Batches.concatenated(batch, batch), LIMIT);
  }

  @Test
  void a_produce_request_without_batches_is_rejected() {
    assertEquals(List.of(), RecordBatches.parse(ByteBuffer.allocate(0)));
    assertRejected("no batch", ByteBuffer.allocate(0));
  }

  @Test
  void the_error_for_a_batch_over_the_limit_names_its_size_and_the_limit() {
    ByteBuffer batch = Batches.batch(Compression.NONE, "a");
    int size = batch.limit();

    RecordBatches.validateProduced(batch, size);
    var rejection =
        assertThrows(
            RecordTooLargeException.class, () -> RecordBatches.validateProduced(batch, size - 1));
    assertEquals("a batch has 69 bytes, but the limit is 68", rejection.getMessage());
  }

  @Test
  void a_batch_with_offsets_chosen_by_the_producer_is_rejected() {
    assertRejected("base offset", Batches.batch(Compression.NONE, "a").putLong(0, 1));
  }

  @ParameterizedTest
  @EnumSource
  void a_produced_batch_must_have_no_offset_gaps(Compression compression) {
    ByteBuffer batch = Batches.batch(compression, "a", "b");
    batch.putInt(BatchLayout.LAST_OFFSET_DELTA, 2);

    assertRejected(
        "2 records do not match the last offset delta 2", Batches.withValidChecksum(batch));
  }

  @Test
  void a_control_batch_from_a_producer_is_rejected() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 16);
    Batches.appendEmptyRecord(builder);

    assertRejected("control", builder.buildControl(0, -1));
  }

  @Test
  void an_idempotent_batch_without_a_sequence_is_rejected() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 16);
    Batches.appendEmptyRecord(builder);

    assertRejected(
        "sequence -1",
        builder
            .setProducer(
                /* producerId= */ 5, /* producerEpoch= */ (short) 0, /* baseSequence= */ -1)
            .build(0, -1));
  }

  @ParameterizedTest
  @EnumSource
  void damage_inside_a_record_is_detected_although_the_checksum_matches(Compression compression) {
    GrowableByteArray records = new GrowableByteArray(0, 0);
    records.write(new byte[] {12, 0, 0, 0, 1, 3, 0}, 0, 7);
    GrowableByteArray packed = new GrowableByteArray(0, 0);
    CompressionCodec.of(compression).compress(records, packed);
    byte[] payload = Arrays.copyOf(packed.array(), packed.size());

    assertRejected("value has length -2", Batches.withPayload(compression, 1, payload));
  }

  @Test
  void a_builder_is_reset_after_each_batch() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.ZSTD, 16);
    builder
        .setProducer(/* producerId= */ 5, /* producerEpoch= */ (short) 1, /* baseSequence= */ 10)
        .append(100, null, Batches.bytes("first"), List.of());
    ByteBuffer first = builder.build(0, -1);
    assertEquals(0, builder.count());
    assertEquals(RecordBatch.HEADER_BYTES, builder.estimatedBytes());

    builder.append(7, null, Batches.bytes("other"), List.of());
    RecordBatch second = RecordBatch.at(builder.build(0, -1), 0);

    assertEquals(Batches.bytes("first"), RecordBatch.at(first, 0).records().get(0).value());
    assertEquals(Batches.bytes("other"), second.records().get(0).value());
    assertEquals(7, second.maxTimestamp());
    assertEquals(-1, second.producerId());
    assertThrows(IllegalStateException.class, () -> builder.build(0, -1));
  }

  @Test
  void buffers_of_any_kind_byte_order_and_position_are_read_and_not_changed() {
    ByteBuffer batch = Batches.batch(Compression.NONE, "a", "b");
    ByteBuffer direct = ByteBuffer.allocateDirect(200).order(ByteOrder.LITTLE_ENDIAN);
    direct.position(33).put(batch.duplicate()).limit(33 + batch.limit()).position(33);

    RecordBatches.validateProduced(direct.asReadOnlyBuffer(), LIMIT);
    RecordBatches.validateProduced(direct, LIMIT);
    RecordBatch read = RecordBatches.parse(direct).get(0);
    ByteBuffer stamped = ParsedBatches.parseAndAssignOffsets(direct, 9, 2);

    assertEquals(33, direct.position());
    assertEquals(batch, read.buffer());
    assertTrue(read.buffer().isReadOnly());
    assertThrows(
        ReadOnlyBufferException.class, () -> read.records().get(0).value().put(0, (byte) 1));
    assertEquals(9, RecordBatch.at(stamped, 0).baseOffset());
  }

  @Test
  void appending_does_not_change_the_buffers_of_the_caller() {
    ByteBuffer value = Batches.bytes("__value").position(2);
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 16);

    builder.append(0, null, value, List.of());

    assertEquals(2, value.position());
    RecordBatch batch = RecordBatch.at(builder.build(0, -1), 0);
    assertEquals(Batches.bytes("value"), batch.records().get(0).value());
  }

  private static ByteBuffer record(Compression compression, int valueBytes, int headers) {
    RecordBatchBuilder builder = new RecordBatchBuilder(compression, 16);
    builder.append(
        0,
        null,
        ByteBuffer.allocate(valueBytes),
        Collections.nCopies(headers, new Header("", null)));
    return builder.build(0, -1);
  }

  @ParameterizedTest
  @EnumSource
  void a_record_has_at_most_a_thousand_headers(Compression compression) {
    RecordBatches.validateProduced(
        record(compression, /* valueBytes= */ 0, /* headers= */ 1_000), 1 << 20);

    assertThrows(
        RecordTooLargeException.class,
        () ->
            RecordBatches.validateProduced(
                record(compression, /* valueBytes= */ 0, /* headers= */ 1_001), 1 << 20));
  }

  @Test
  void a_batch_may_decompress_to_the_topic_limit_or_64_times_its_size_but_not_beyond_16_mib() {
    RecordBatches.validateProduced(
        record(Compression.ZSTD, /* valueBytes= */ 1_000_000, /* headers= */ 0), 1 << 20);
    RecordBatches.validateProduced(
        record(Compression.SNAPPY, /* valueBytes= */ 10_000_000, /* headers= */ 0), 1 << 20);

    assertThrows(
        RecordTooLargeException.class,
        () ->
            RecordBatches.validateProduced(
                record(Compression.ZSTD, /* valueBytes= */ 2_000_000, /* headers= */ 0), 1 << 20));
    assertThrows(
        RecordTooLargeException.class,
        () ->
            RecordBatches.validateProduced(
                record(Compression.SNAPPY, /* valueBytes= */ 17 << 20, /* headers= */ 0), 1 << 20));
  }

  private static void assertRejected(String reason, ByteBuffer batches) {
    var rejection =
        assertThrows(
            CorruptRecordException.class, () -> RecordBatches.validateProduced(batches, LIMIT));
    assertTrue(rejection.getMessage().contains(reason), rejection.getMessage());
  }

  @ParameterizedTest
  @EnumSource
  void validation_corrects_the_max_timestamp_and_attribute_flags_on_a_copy_of_the_batch(
      Compression compression) {
    RecordBatchBuilder builder = new RecordBatchBuilder(compression, 16);
    List.of(10L, 30L, 20L).forEach(time -> builder.append(time, null, null, List.of()));
    ByteBuffer right = builder.build(0, -1);
    for (long claimed : new long[] {-1, 30, 99}) {
      for (int flags : new int[] {0, BatchLayout.LOG_APPEND_TIME_BIT, 0x40, 0x8000}) {
        ByteBuffer sent = Batches.concatenated(right).putLong(BatchLayout.MAX_TIMESTAMP, claimed);
        sent.putShort(
            BatchLayout.ATTRIBUTES, (short) (sent.getShort(BatchLayout.ATTRIBUTES) | flags));

        var accepted = RecordBatches.validateProduced(Batches.withValidChecksum(sent), LIMIT);

        assertEquals(right, accepted.get(0).buffer());
        assertEquals(claimed, RecordBatch.at(sent, 0).maxTimestamp());
      }
    }
  }
}
