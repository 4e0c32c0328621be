package io.tidemark.internal.backup.catalog;

import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Backup;
import io.tidemark.common.Compression;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.store.ObjectStores;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.MetadataRecordCodec;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackupManifestTest {
  private static final Backup BACKUP = new Backup(new UUID(1, 1), 1, 1);

  @ParameterizedTest
  @ValueSource(bytes = {1, 4, 8})
  void a_backup_from_an_older_build_is_rejected_but_not_reported_as_damaged(byte version) {
    MemoryStore store = new MemoryStore();
    BackupCatalog catalog = new BackupCatalog(store);
    ByteBuffer older = ByteBuffer.wrap(store.bytesOf(writeEmptyBackup(catalog)));
    older.put(4, version).putInt(0, Crc32cCombiner.checksum(older, 4, older.limit()));

    assertThatThrownBy(() -> catalog.read(BACKUP))
        .hasMessageContainingAll(
            "format version " + version, "Restore it with the build that wrote it")
        .hasMessageNotContaining("damaged");
  }

  private static String writeEmptyBackup(BackupCatalog catalog) {
    catalog.write(new BackupManifest(BACKUP, MetadataImage.EMPTY, Map.of()));
    return catalog.store().list(/* folder= */ "", /* startAfter= */ "", /* limit= */ 1).get(0);
  }

  @Test
  void an_oversized_manifest_is_reported_as_damaged(@TempDir Path dir) throws IOException {
    var catalog = new BackupCatalog(ObjectStores.open(dir.toString(), ConfigFactory.empty()));
    try (var file = new RandomAccessFile(dir.resolve(writeEmptyBackup(catalog)).toFile(), "rw")) {
      file.setLength(3L << 30);
    }

    assertThatThrownBy(() -> catalog.read(BACKUP)).hasMessageContaining("is damaged: it exceeds");
  }

  @Test
  void a_manifest_with_a_wrong_count_is_reported_as_damaged_even_with_a_matching_checksum() {
    MemoryStore store = new MemoryStore();
    BackupCatalog catalog = new BackupCatalog(store);
    ByteBuffer stored = ByteBuffer.wrap(store.bytesOf(writeEmptyBackup(catalog)));

    stored.putInt(stored.limit() - 4, Integer.MAX_VALUE);
    assertThatThrownBy(() -> catalog.read(BACKUP)).hasMessageContaining("wrong checksum");
    stored.putInt(0, Crc32cCombiner.checksum(stored, 4, stored.limit()));
    assertThatThrownBy(() -> catalog.read(BACKUP)).hasMessageContaining("damaged: it is malformed");
  }

  @Test
  void a_manifest_with_compressed_metadata_is_reported_as_damaged() {
    BackupCatalog catalog = catalogWithOnePartition(Compression.GZIP, 0);

    assertThatThrownBy(() -> catalog.read(BACKUP))
        .hasMessageContainingAll("is damaged", "its metadata is compressed");
  }

  @Test
  void a_manifest_with_a_gap_in_its_partition_numbers_is_reported_as_damaged() {
    BackupCatalog catalog = catalogWithOnePartition(Compression.NONE, 1_000);

    assertThatThrownBy(() -> catalog.read(BACKUP))
        .hasMessageContainingAll("is damaged", "where partition 0 is expected");
  }

  /** Replaces the metadata of an empty backup, and corrects the checksum. */
  private static BackupCatalog catalogWithOnePartition(Compression compression, int partition) {
    UUID topic = new UUID(2, 2);
    var state = partitionOn(1).build();
    var batch = new RecordBatchBuilder(compression, 256);
    for (MetadataRecord record :
        List.of(
            new MetadataRecord.TopicCreated("orders", topic, Map.of()),
            new MetadataRecord.PartitionChanged(new PartitionId(topic, partition), state))) {
      batch.append(0, null, ByteBuffer.wrap(MetadataRecordCodec.encode(record)), List.of());
    }
    ByteBuffer metadata = batch.build(0, -1);
    BackupCatalog catalog = new BackupCatalog(new MemoryStore());
    String name = writeEmptyBackup(catalog);
    int headerBytes = 37;
    ByteBuffer forged = ByteBuffer.allocate(1_024).put(catalog.store().get(name, 0, headerBytes));
    forged.putInt(metadata.remaining()).put(metadata).putInt(0).flip();
    catalog
        .store()
        .put(name, List.of(forged.putInt(0, Crc32cCombiner.checksum(forged, 4, forged.limit()))));
    return catalog;
  }
}
