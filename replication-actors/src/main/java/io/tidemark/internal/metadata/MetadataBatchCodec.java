package io.tidemark.internal.metadata;

import static java.util.Objects.requireNonNull;

import io.tidemark.common.Compression;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.RecordReader;
import io.tidemark.internal.version.BuildVersion;
import io.tidemark.internal.version.UnsupportedFeatureLevelException;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Packs the controller's metadata records into the Kafka record batches that the metadata log
 * stores, and applies such batches to a {@link MetadataImage}.
 */
public final class MetadataBatchCodec {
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
        if (record.offset() >= next.nextOffset()) {
          MetadataRecord decoded = decodeRecord(batch, record, decoder);
          partitions.addAll(partitionsChangedBy(decoded, next));
          next = next.apply(record.offset(), decoded);
        }
      }
    }

    return new MetadataChange(image, next, partitions);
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

  /**
   * Decodes a record. The quorum's control records contain no metadata, so they become placeholders
   * that only advance the offset.
   */
  private static MetadataRecord decodeRecord(
      RecordBatch batch, Record record, Function<byte[], MetadataRecord> decoder) {
    if (batch.isControl()) {
      return new MetadataRecord.LeaderStarted(-1, batch.leaderEpoch());
    }
    ByteBuffer value = requireNonNull(record.value(), "the metadata log has no tombstones");
    byte[] bytes = new byte[value.remaining()];
    value.duplicate().get(bytes);
    return decoder.apply(bytes);
  }

  /** Encodes the records as a single batch, so that they are appended atomically. */
  public static ByteBuffer encodeBatch(List<MetadataRecord> records, long timestampMs) {
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE, INITIAL_BYTES);
    for (MetadataRecord record : records) {
      ByteBuffer value = ByteBuffer.wrap(MetadataRecordCodec.encode(record));
      builder.append(timestampMs, null, value, List.of());
    }
    return builder.build(0, -1);
  }
}
