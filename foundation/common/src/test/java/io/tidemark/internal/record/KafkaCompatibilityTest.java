package io.tidemark.internal.record;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Compression;
import io.tidemark.common.Header;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.GzipCompression;
import org.apache.kafka.common.compress.Lz4Compression;
import org.apache.kafka.common.compress.NoCompression;
import org.apache.kafka.common.compress.SnappyCompression;
import org.apache.kafka.common.compress.ZstdCompression;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class KafkaCompatibilityTest {
  private static final long BASE_OFFSET = 42;
  private static final int LEADER_EPOCH = 7;
  private static final long PRODUCER_ID = 9;
  private static final short PRODUCER_EPOCH = 3;

  @ParameterizedTest
  @EnumSource
  void kafka_reads_batches_built_by_tidemark(Compression compression) {
    ByteBuffer ours =
        Batches.builder(compression, Batches.samples())
            .setProducer(PRODUCER_ID, PRODUCER_EPOCH, /* baseSequence= */ 11)
            .build(BASE_OFFSET, LEADER_EPOCH);

    MutableRecordBatch kafka = onlyBatch(ours);

    assertTrue(kafka.isValid());
    kafka.ensureValid();
    assertEquals(compression.id(), kafka.compressionType().id);
    assertEquals(PRODUCER_ID, kafka.producerId());
    assertEquals(PRODUCER_EPOCH, kafka.producerEpoch());
    assertEquals(11, kafka.baseSequence());
    assertEquals(LEADER_EPOCH, kafka.partitionLeaderEpoch());
    assertEquals(Long.MAX_VALUE / 2, kafka.maxTimestamp());
    assertEquals(at(BASE_OFFSET, Batches.samples()), kafkaRecords(kafka));
  }

  @ParameterizedTest
  @EnumSource
  void tidemark_reads_batches_built_by_kafka(Compression compression) {
    MemoryRecordsBuilder kafka = idempotentKafkaBuilder(compression, /* baseSequence= */ 11);
    appendSamples(kafka);

    RecordBatch ours = RecordBatch.at(kafka.build().buffer(), 0);

    ours.validate();
    assertEquals(compression, ours.compression());
    assertEquals(BASE_OFFSET, ours.baseOffset());
    assertEquals(LEADER_EPOCH, ours.leaderEpoch());
    assertEquals(2, ours.magic());
    assertEquals(5, ours.lastOffsetDelta());
    assertEquals(BASE_OFFSET + 5, ours.lastOffset());
    assertEquals(BASE_OFFSET + 6, ours.nextOffset());
    assertEquals(Batches.TIMESTAMP, ours.baseTimestamp());
    assertEquals(Long.MAX_VALUE / 2, ours.maxTimestamp());
    assertEquals(PRODUCER_ID, ours.producerId());
    assertEquals(PRODUCER_EPOCH, ours.producerEpoch());
    assertEquals(11, ours.baseSequence());
    assertEquals(16, ours.lastSequence());
    assertEquals(6, ours.recordCount());
    assertTrue(ours.hasProducerId());
    assertFalse(ours.isControl());
    assertFalse(ours.isTransactional());
    assertEquals(at(BASE_OFFSET, Batches.samples()), ours.records());
  }

  @Test
  void uncompressed_batches_have_the_same_bytes_as_in_kafka() {
    MemoryRecordsBuilder kafka =
        idempotentKafkaBuilder(Compression.NONE, /* baseSequence= */ Integer.MAX_VALUE);
    appendSamples(kafka);
    ByteBuffer theirs = kafka.build().buffer();

    ByteBuffer ours =
        Batches.builder(Compression.NONE, Batches.samples())
            .setProducer(PRODUCER_ID, PRODUCER_EPOCH, /* baseSequence= */ Integer.MAX_VALUE)
            .build(BASE_OFFSET, LEADER_EPOCH);

    byte[] theirBytes = new byte[theirs.remaining()];
    theirs.get(0, theirBytes);
    assertArrayEquals(theirBytes, ours.array());
  }

  @ParameterizedTest
  @CsvSource({"0", "11", "2147483646", "2147483647", "2147483642"})
  void sequence_numbers_wrap_around_as_in_kafka(int baseSequence) {
    ByteBuffer ours =
        Batches.builder(Compression.NONE, Batches.samples())
            .setProducer(PRODUCER_ID, PRODUCER_EPOCH, baseSequence)
            .build(0, -1);

    assertEquals(onlyBatch(ours).lastSequence(), RecordBatch.at(ours, 0).lastSequence());
  }

  @Test
  void a_batch_without_a_producer_has_no_sequence() {
    ByteBuffer ours = Batches.batch(Compression.NONE, "a", "b");

    assertFalse(onlyBatch(ours).hasProducerId());
    assertFalse(RecordBatch.at(ours, 0).hasProducerId());
    assertEquals(-1, RecordBatch.at(ours, 0).lastSequence());
  }

  @Test
  void kafka_reads_the_control_bit_that_tidemark_writes() {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 16);
    ByteBuffer commitKey = ByteBuffer.allocate(4).putShort((short) 0).putShort((short) 1).flip();
    builder.append(Batches.TIMESTAMP, commitKey, null, List.of());

    ByteBuffer ours = builder.buildControl(BASE_OFFSET, LEADER_EPOCH);

    assertTrue(onlyBatch(ours).isControlBatch());
    assertEquals(
        ControlRecordType.COMMIT, ControlRecordType.parse(onlyBatch(ours).iterator().next().key()));
    assertTrue(RecordBatch.at(ours, 0).isControl());
  }

  @Test
  void tidemark_reads_the_control_and_transaction_bits_that_kafka_writes() {
    MemoryRecordsBuilder kafka =
        kafkaBuilder(
            Compression.NONE,
            PRODUCER_ID,
            PRODUCER_EPOCH,
            /* baseSequence= */ -1,
            /* transactional= */ true,
            /* control= */ true);
    kafka.appendEndTxnMarker(
        Batches.TIMESTAMP, new EndTransactionMarker(ControlRecordType.COMMIT, 0));

    RecordBatch ours = RecordBatch.at(kafka.build().buffer(), 0);

    ours.validate();
    assertTrue(ours.isControl());
    assertTrue(ours.isTransactional());
    assertEquals(-1, ours.lastSequence());
    assertEquals(1, ours.records().size());
  }

  @Test
  void records_of_a_log_append_time_batch_carry_the_append_timestamp() {
    ByteBuffer kafka = Batches.batch(Compression.NONE, "a", "b");
    DefaultRecordBatch batch = (DefaultRecordBatch) onlyBatch(kafka);

    batch.setMaxTimestamp(TimestampType.LOG_APPEND_TIME, 123);

    RecordBatch ours = RecordBatch.at(kafka, 0);
    ours.validate();
    assertEquals(List.of(123L, 123L), ours.records().stream().map(Record::timestamp).toList());
  }

  @Test
  void a_batch_emptied_by_compaction_is_valid_and_has_no_records() {
    ByteBuffer kafka = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    DefaultRecordBatch.writeEmptyHeader(
        kafka,
        /* magic= */ (byte) 2,
        PRODUCER_ID,
        PRODUCER_EPOCH,
        /* baseSequence= */ 11,
        /* baseOffset= */ 5,
        /* lastOffset= */ 8,
        /* partitionLeaderEpoch= */ 2,
        TimestampType.CREATE_TIME,
        /* timestamp= */ 77,
        /* isTransactional= */ false,
        /* isControlRecord= */ false);

    RecordBatch ours = RecordBatch.at(kafka, 0);

    ours.validate();
    assertEquals(9, ours.nextOffset());
    assertEquals(List.of(), ours.records());
  }

  @Test
  void a_compacted_batch_with_offset_gaps_is_readable_but_is_rejected_from_a_producer() {
    MemoryRecordsBuilder kafka =
        kafkaBuilder(
            Compression.ZSTD,
            /* producerId= */ -1,
            /* producerEpoch= */ (short) -1,
            /* baseSequence= */ -1,
            /* transactional= */ false,
            /* control= */ false);
    kafka.appendWithOffset(44, Batches.TIMESTAMP, null, "a".getBytes());
    kafka.appendWithOffset(47, Batches.TIMESTAMP, null, "b".getBytes());

    RecordBatch ours = RecordBatch.at(kafka.build().buffer(), 0);

    ours.validate();
    assertEquals(List.of(44L, 47L), ours.records().stream().map(Record::offset).toList());
    assertThrows(
        CorruptRecordException.class,
        () ->
            RecordBatches.validateProduced(
                ParsedBatches.parseAndAssignOffsets(ours.buffer(), 0, -1), 1_000));
  }

  @Test
  void kafka_reads_consecutive_batches_after_offsets_and_leader_epoch_are_assigned() {
    ByteBuffer produced =
        Batches.concatenated(
            Batches.batch(Compression.NONE, "a", "b"), Batches.batch(Compression.GZIP, "c"));

    ByteBuffer stamped = ParsedBatches.parseAndAssignOffsets(produced, BASE_OFFSET, LEADER_EPOCH);

    List<Long> offsets = new ArrayList<>();
    for (MutableRecordBatch batch : MemoryRecords.readableRecords(stamped).batches()) {
      assertTrue(batch.isValid());
      assertEquals(LEADER_EPOCH, batch.partitionLeaderEpoch());
      batch.forEach(record -> offsets.add(record.offset()));
    }
    assertEquals(List.of(42L, 43L, 44L), offsets);
  }

  private static MemoryRecordsBuilder idempotentKafkaBuilder(
      Compression compression, int baseSequence) {
    return kafkaBuilder(
        compression,
        PRODUCER_ID,
        PRODUCER_EPOCH,
        baseSequence,
        /* transactional= */ false,
        /* control= */ false);
  }

  private static MemoryRecordsBuilder kafkaBuilder(
      Compression compression,
      long producerId,
      short producerEpoch,
      int baseSequence,
      boolean transactional,
      boolean control) {
    return new MemoryRecordsBuilder(
        new ByteBufferOutputStream(64),
        (byte) 2,
        kafkaCompression(compression),
        TimestampType.CREATE_TIME,
        BASE_OFFSET,
        0,
        producerId,
        producerEpoch,
        baseSequence,
        transactional,
        control,
        LEADER_EPOCH,
        Integer.MAX_VALUE);
  }

  private static org.apache.kafka.common.compress.Compression kafkaCompression(Compression ours) {
    return switch (ours) {
      case NONE -> NoCompression.NONE;
      case GZIP -> new GzipCompression.Builder().build();
      case SNAPPY -> new SnappyCompression.Builder().build();
      case LZ4 -> new Lz4Compression.Builder().build();
      case ZSTD -> new ZstdCompression.Builder().build();
    };
  }

  private static void appendSamples(MemoryRecordsBuilder kafka) {
    for (Record r : Batches.samples()) {
      RecordHeader[] headers =
          r.headers().stream()
              .map(
                  h ->
                      new RecordHeader(
                          Batches.bytes(h.key()), h.value() == null ? null : h.value().duplicate()))
              .toArray(RecordHeader[]::new);
      kafka.append(r.timestamp(), r.key(), r.value(), headers);
    }
  }

  private static MutableRecordBatch onlyBatch(ByteBuffer bytes) {
    var batches = MemoryRecords.readableRecords(bytes.duplicate()).batches().iterator();
    MutableRecordBatch batch = batches.next();
    assertFalse(batches.hasNext());
    return batch;
  }

  private static List<Record> kafkaRecords(MutableRecordBatch batch) {
    List<Record> records = new ArrayList<>();
    for (org.apache.kafka.common.record.internal.Record r : batch) {
      List<Header> headers =
          Arrays.stream(r.headers())
              .map(h -> new Header(h.key(), h.value() == null ? null : ByteBuffer.wrap(h.value())))
              .toList();
      records.add(new Record(r.offset(), r.timestamp(), r.key(), r.value(), headers));
    }
    return records;
  }

  private static List<Record> at(long baseOffset, List<Record> records) {
    return records.stream()
        .map(
            r ->
                new Record(baseOffset + r.offset(), r.timestamp(), r.key(), r.value(), r.headers()))
        .toList();
  }
}
