package io.tidemark.internal.backup.catalog;

import io.tidemark.common.Backup;
import io.tidemark.common.Compression;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Defines one backup: the cluster's metadata, and the range of committed offsets in each partition,
 * all at the same instant. Partition leaders upload their records to the object store independently
 * of each other, so a restore needs this manifest to know where each log must end for the result to
 * be consistent.
 *
 * @param partitions the offset ranges of all partitions, except those that were being restored and
 *     those of topics that could not be backed up
 * @param older the partitions that were unavailable, each with the time of the earlier backup from
 *     which its range was taken
 */
public record BackupManifest(
    Backup backup,
    MetadataImage metadata,
    Map<PartitionId, PartitionRange> partitions,
    Map<PartitionId, Long> older) {

  private static final byte VERSION = 9;

  /** The version of the first release, which every later release must read. */
  private static final byte OLDEST_VERSION = 9;

  private static final int HEADER_BYTES = 1 + 4 * Long.BYTES + 2 * Integer.BYTES;
  private static final int PARTITION_BYTES = 6 * Long.BYTES + 2 * Integer.BYTES;

  /**
   * The offsets of one partition that belong to the backup.
   *
   * @param range the offsets from the log start offset to the high watermark
   * @param stable the last stable offset
   */
  public record PartitionRange(LogRange range, long stable) {}

  public BackupManifest(
      Backup backup, MetadataImage metadata, Map<PartitionId, PartitionRange> partitions) {
    this(backup, metadata, partitions, Map.of());
  }

  /**
   * Returns the offsets of a partition that must be in this backup.
   *
   * @throws IllegalStateException if the backup does not contain the partition
   */
  public PartitionRange requirePartition(PartitionId partition) {
    PartitionRange range = partitions.get(partition);
    if (range == null) {
      throw new IllegalStateException(
          "the backup of %s has no partition %s".formatted(backup.time(), partition));
    }
    return range;
  }

  /**
   * Returns a copy of this manifest that omits every topic to which one of these partitions
   * belongs.
   */
  public BackupManifest withoutTopicsOf(Collection<PartitionId> ids) {
    Set<UUID> topics = ids.stream().map(PartitionId::topicId).collect(Collectors.toSet());
    Map<PartitionId, PartitionRange> others = new LinkedHashMap<>(partitions);
    others.keySet().removeIf(it -> topics.contains(it.topicId()));
    return new BackupManifest(backup, metadata, others, older);
  }

  /**
   * Describes, for operators, up to five partitions whose range comes from an earlier backup. The
   * text is empty if there are none.
   */
  public String describeOlderPartitions() {
    return older.entrySet().stream()
        .limit(5)
        .map(
            entry ->
                "%s was unavailable, so the backup has it as of %s"
                    .formatted(
                        metadata.nameOf(entry.getKey()), Instant.ofEpochMilli(entry.getValue())))
        .collect(
            Collectors.joining(
                "; ",
                "",
                older.size() > 5
                    ? "; %s partitions are older in all".formatted(older.size())
                    : ""));
  }

  /** Returns the topics whose partitions are in this backup. */
  public List<TopicImage> topics() {
    return metadata.topicsByName().values().stream()
        .filter(it -> partitions.containsKey(new PartitionId(it.id(), 0)))
        .toList();
  }

  /**
   * Serializes the manifest as a checksum of the remaining bytes, the format version, and the
   * fields.
   */
  ByteBuffer encode() {
    ByteBuffer snapshot = MetadataSnapshotCodec.encode(metadata);
    int bytes = Integer.BYTES + HEADER_BYTES + snapshot.remaining();
    for (PartitionRange partitionRange : partitions.values()) {
      bytes +=
          PARTITION_BYTES
              + LeaderEpochs.ENTRY_BYTES * partitionRange.range().epochs().entries().size();
    }
    ByteBuffer out = ByteBuffer.allocate(bytes).putInt(0).put(VERSION);
    putUuid(out, backup.clusterId()).putLong(backup.id()).putLong(backup.timeMs());
    out.putInt(snapshot.remaining()).put(snapshot).putInt(partitions.size());
    partitions.forEach(
        (id, partitionRange) -> {
          ByteBuffer epochs = partitionRange.range().epochs().encode();
          putUuid(out, id.topicId()).putInt(id.partition()).putLong(older.getOrDefault(id, -1L));
          out.putLong(partitionRange.range().startOffset())
              .putLong(partitionRange.stable())
              .putLong(partitionRange.range().endOffset());
          out.putInt(epochs.remaining()).put(epochs);
        });
    return out.putInt(0, checksumOf(out.flip()));
  }

  /** Deserializes a manifest, or returns null if it is too short or its checksum is wrong. */
  static @Nullable BackupManifest decode(
      ByteBuffer object, Function<byte[], MetadataRecord> decoder) {
    ByteBuffer in = object.slice();
    if (in.remaining() < Integer.BYTES + HEADER_BYTES) {
      return null;
    }
    int checksum = in.getInt();
    if (checksum != checksumOf(in)) {
      return null;
    }
    byte version = in.get();
    NewerFormatException.checkVersion("backup", version, VERSION);
    if (version < OLDEST_VERSION) {
      throw new OlderBackupFormatException(version);
    }
    Backup backup = new Backup(readUuid(in), in.getLong(), in.getLong());
    ByteBuffer snapshot = readBytes(in);
    // Reject compressed metadata, which could expand far beyond the limit on a manifest's size.
    if (RecordBatches.parse(snapshot).stream()
        .anyMatch(it -> it.compression() != Compression.NONE)) {
      throw new IllegalArgumentException("its metadata is compressed");
    }
    MetadataImage metadata = MetadataSnapshotCodec.load(snapshot, backup.id(), decoder);
    Map<PartitionId, PartitionRange> partitions = new LinkedHashMap<>();
    Map<PartitionId, Long> older = new LinkedHashMap<>();
    for (int remaining = in.getInt(); remaining > 0; remaining--) {
      PartitionId id = new PartitionId(readUuid(in), in.getInt());
      long olderMs = in.getLong();
      if (olderMs >= 0) {
        older.put(id, olderMs);
      }
      long start = in.getLong();
      long stable = in.getLong();
      long end = in.getLong();
      if (start < 0 || end < start) {
        throw new IllegalArgumentException("%s has the offsets %s to %s".formatted(id, start, end));
      }
      partitions.put(
          id,
          new PartitionRange(new LogRange(start, end, LeaderEpochs.decode(readBytes(in))), stable));
    }
    return new BackupManifest(backup, metadata, partitions, older);
  }

  private static int checksumOf(ByteBuffer object) {
    return Crc32cCombiner.checksum(object, Integer.BYTES, object.limit());
  }

  private static ByteBuffer putUuid(ByteBuffer out, UUID id) {
    return out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
  }

  private static UUID readUuid(ByteBuffer in) {
    return new UUID(in.getLong(), in.getLong());
  }

  private static ByteBuffer readBytes(ByteBuffer in) {
    int length = in.getInt();
    return in.position(in.position() + length).slice(in.position() - length, length);
  }
}
