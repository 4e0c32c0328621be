package io.tidemark.internal.metadata;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.Compression;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.LeaderStarted;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.UnsupportedFeatureLevelException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Packs the controller's metadata records into the Kafka record batches that the metadata log
 * stores, and applies such batches to a {@link MetadataImage}.
 *
 * <p>A batch travels in one message, so a batch that the transport cannot carry would block the log
 * forever. Records that must take effect together but exceed one batch, such as those of a topic
 * with many partitions, therefore form a transaction of several batches (KIP-868). The records of
 * all but its last batch have a key, which marks them as continued. Readers hold these records back
 * until the last batch arrives, and discard them if a new leader's first record comes instead.
 *
 * <p>Invariant: no batch of the log exceeds {@link #MAX_BATCH_BYTES}.
 */
public final class MetadataBatchCodec {
  /** The limit on a batch of the log, which fits into the smallest frame that a node may have. */
  public static final int MAX_BATCH_BYTES = 192 << 10;

  /** An upper bound on the bytes that a batch needs for a record's lengths, key and offset. */
  private static final int RECORD_OVERHEAD_BYTES = 16;

  private static final int MAX_RECORDS_BYTES = MAX_BATCH_BYTES - RecordBatch.HEADER_BYTES;
  private static final byte[] CONTINUED = {};
  private static final int INITIAL_BYTES = 1_024;

  private MetadataBatchCodec() {}

  /**
   * Applies the committed records of these batches to the image, and returns which partitions have
   * changed.
   *
   * @param highWatermark the offset of the first uncommitted record
   * @throws UnsupportedFeatureLevelException if a record sets a feature level that is too new for
   *     this release
   */
  public static MetadataChange applyBatches(
      MetadataImage image, ByteBuffer batches, long highWatermark) {
    return applyBatches(image, batches, highWatermark, MetadataBatchCodec::decodeIfSupported);
  }

  /**
   * Applies batches with another decoder than {@link #decodeIfSupported}, as the simulator does.
   */
  public static MetadataChange applyBatches(
      MetadataImage image,
      ByteBuffer batches,
      long highWatermark,
      Function<byte[], MetadataRecord> decoder) {
    Set<PartitionId> partitions = new LinkedHashSet<>();
    MetadataImage next = image;
    for (RecordBatch batch : RecordBatches.parse(batches.duplicate())) {
      if (batch.baseOffset() >= highWatermark) {
        break;
      }
      batch.validate();
      for (RecordReader records = batch.reader(); records.next(); ) {
        Record record = records.record();
        if (record.offset() < next.nextOffset()) {
          continue;
        }
        if (batch.isControl()) {
          // The quorum's own records contain no metadata, but abort an open transaction.
          next = next.apply(record.offset(), new LeaderStarted(-1, batch.leaderEpoch()));
        } else if (record.key() != null) {
          next = next.holdBack(record.offset(), decoder.apply(valueOf(record)));
        } else {
          next = commit(next, record.offset(), decoder.apply(valueOf(record)), partitions);
        }
      }
    }

    return new MetadataChange(image, next, partitions);
  }

  /** Applies the records that were held back, and then this one. Collects what they change. */
  private static MetadataImage commit(
      MetadataImage image, long offset, MetadataRecord last, Set<PartitionId> changed) {
    int heldBack = image.openTransaction().size();
    MetadataImage next =
        heldBack == 0 ? image : image.withNextOffset(image.nextOffset() - heldBack);
    long recordOffset = offset - heldBack;
    for (MetadataRecord record : image.openTransaction().plus(last)) {
      changed.addAll(partitionsChangedBy(record, next));
      next = next.apply(recordOffset++, record);
    }
    return next;
  }

  /**
   * Decodes a record, unless it sets a feature level that is too new for this release, which could
   * misread the following records. A level that is too old is accepted here, because a later record
   * may raise it.
   *
   * @throws UnsupportedFeatureLevelException if the level is too new
   */
  public static MetadataRecord decodeIfSupported(byte[] bytes) {
    MetadataRecord record = MetadataRecordCodec.decode(bytes);
    if (record instanceof MetadataRecord.FeatureLevelSet set
        && set.level().number() > BuildVersion.CURRENT.maxLevel()) {
      throw new UnsupportedFeatureLevelException(
          BuildVersion.CURRENT.describeIncompatibility("the cluster", set.level()).orElseThrow());
    }
    return record;
  }

  private static List<PartitionId> partitionsChangedBy(
      MetadataRecord record, MetadataImage before) {
    if (record instanceof MetadataRecord.PartitionChanged changed) {
      return List.of(changed.partition());
    }
    TopicImage topic = TopicImage.changedBy(record, before.topicsById());
    return topic == null ? List.of() : before.partitionsOf(topic.name());
  }

  private static byte[] valueOf(Record record) {
    ByteBuffer value = requireNonNull(record.value(), "the metadata log has no tombstones");
    byte[] bytes = new byte[value.remaining()];
    value.duplicate().get(bytes);
    return bytes;
  }

  /**
   * Encodes a record for the log.
   *
   * @throws IllegalArgumentException if no batch can hold the record
   */
  public static byte[] encodeWithinLimit(MetadataRecord record) {
    byte[] value = MetadataRecordCodec.encode(record);
    if (value.length + RECORD_OVERHEAD_BYTES > MAX_RECORDS_BYTES) {
      throw new IllegalArgumentException(
          "the metadata record %s has %s bytes, but a batch of the metadata log may have only %s"
              .formatted(record.getClass().getSimpleName(), value.length, MAX_BATCH_BYTES));
    }
    return value;
  }

  /**
   * Encodes records that take effect atomically, as one batch or as a transaction of several.
   *
   * @param maxRecords the maximum number of records in a batch
   */
  public static ByteBuffer encodeBatches(
      List<MetadataRecord> records, int maxRecords, long timestampMs) {
    List<ByteBuffer> batches = new ArrayList<>();
    List<byte[]> values = new ArrayList<>();
    int bytes = 0;
    for (MetadataRecord record : records) {
      byte[] value = encodeWithinLimit(record);
      int recordBytes = value.length + RECORD_OVERHEAD_BYTES;
      if (values.size() == maxRecords || bytes + recordBytes > MAX_RECORDS_BYTES) {
        batches.add(buildBatch(ByteBuffer.wrap(CONTINUED), values, timestampMs));
        values.clear();
        bytes = 0;
      }
      values.add(value);
      bytes += recordBytes;
    }
    batches.add(buildBatch(/* key= */ null, values, timestampMs));
    ByteBuffer all = ByteBuffer.allocate(batches.stream().mapToInt(ByteBuffer::remaining).sum());
    batches.forEach(all::put);
    return all.flip();
  }

  /**
   * Encodes the records as one batch of any size, for a snapshot, which is transferred in parts.
   */
  public static ByteBuffer encodeBatch(List<MetadataRecord> records, long timestampMs) {
    List<byte[]> values = records.stream().map(MetadataRecordCodec::encode).toList();
    return buildBatch(/* key= */ null, values, timestampMs);
  }

  private static ByteBuffer buildBatch(
      @Nullable ByteBuffer key, List<byte[]> values, long timestampMs) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, INITIAL_BYTES);
    values.forEach(value -> builder.append(timestampMs, key, ByteBuffer.wrap(value), List.of()));
    return builder.build(0, -1);
  }
}
