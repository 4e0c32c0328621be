package io.tidemark.internal.partition;

import io.tidemark.common.Compression;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Batches as tests write and read them. */
public final class ScenarioBatches {
  /** Of all records, and of the leaders' clocks, in ms since the epoch. */
  public static final long TIMESTAMP = 1_700_000_000_000L;

  private ScenarioBatches() {}

  /** As a producer without an identity sends it. */
  public static ByteBuffer batch(String... values) {
    return builderOf(values).build(0, -1);
  }

  /** As an idempotent producer sends it. */
  public static ByteBuffer idempotentBatch(
      long producerId, int producerEpoch, int sequence, String... values) {
    return builderOf(values).setProducer(producerId, (short) producerEpoch, sequence).build(0, -1);
  }

  public static ByteBuffer batchWithTimestamp(long timestamp) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(timestamp, null, ByteBuffer.wrap(new byte[8]), List.of());
    return builder.build(0, -1);
  }

  /** As it lies in a log. */
  public static ByteBuffer storedBatch(int epoch, long baseOffset, String... values) {
    return builderOf(values).build(baseOffset, epoch);
  }

  /** So many records, numbered by their offsets. */
  public static ByteBuffer numberedBatch(int epoch, long baseOffset, int count) {
    String[] values = new String[count];
    Arrays.setAll(values, i -> "r" + (baseOffset + i));
    return storedBatch(epoch, baseOffset, values);
  }

  /** Returns the stored batch with which a producer opens its first transaction. */
  public static ByteBuffer transactionalRecord(long producerId, int leaderEpoch, long offset) {
    ByteBuffer produced =
        builderOf("transactional").setProducer(producerId, (short) 0, 0).buildTransactional();
    return ParsedBatches.assignOffsets(RecordBatches.parse(produced), offset, leaderEpoch).buffer();
  }

  public static ByteBuffer joined(ByteBuffer... batches) {
    return RecordBatches.join(
        Stream.of(batches).flatMap(each -> RecordBatches.parse(each).stream()).toList());
  }

  static BatchesAppended appended(long highWatermark, ByteBuffer... batches) {
    return new BatchesAppended(joined(batches), highWatermark);
  }

  /** Each record as {@code offset@epoch value}. */
  public static List<String> records(ByteBuffer batches) {
    List<String> found = new ArrayList<>();
    for (RecordBatch batch : RecordBatches.parse(batches)) {
      for (Record record : batch.records()) {
        String value = StandardCharsets.UTF_8.decode(record.value().duplicate()).toString();
        found.add(record.offset() + "@" + batch.leaderEpoch() + " " + value);
      }
    }
    return found;
  }

  private static RecordBatchBuilder builderOf(String... values) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, 64);
    for (String value : values) {
      ByteBuffer bytes = ByteBuffer.wrap(value.getBytes(StandardCharsets.UTF_8));
      builder.append(TIMESTAMP, null, bytes, List.of());
    }
    return builder;
  }
}
