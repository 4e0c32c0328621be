package io.tidemark.internal.catalog;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Backup;
import io.tidemark.internal.archive.MemoryStore;
import io.tidemark.internal.archive.store.ObjectStores;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupManifestTest {
  private static final Backup BACKUP = new Backup(new UUID(1, 1), 1, 1);

  @Test
  void a_backup_in_an_older_format_is_refused() {
    ByteBuffer older =
        new BackupManifest(new Backup(new UUID(1, 1), 1, 1), MetadataImage.EMPTY, Map.of())
            .encode();
    older.put(4, (byte) 1).putInt(0, Crc32cCombiner.of(older, 4, older.limit()));

    String message =
        assertThrows(IllegalArgumentException.class, () -> BackupManifest.decode(older))
            .getMessage();

    assertTrue(message.contains("format version 1, from a build before"), message);
  }

  private static String writeEmptyBackup(BackupCatalog catalog) {
    catalog.write(new BackupManifest(BACKUP, MetadataImage.EMPTY, Map.of()));
    return catalog.store().list("", "", 1).get(0);
  }

  @Test
  void an_oversized_manifest_is_damaged(@TempDir Path dir) throws IOException {
    var catalog = new BackupCatalog(ObjectStores.open(dir.toString(), ConfigFactory.empty()));
    try (var file = new RandomAccessFile(dir.resolve(writeEmptyBackup(catalog)).toFile(), "rw")) {
      file.setLength(3L << 30);
    }

    assertThatThrownBy(() -> catalog.read(BACKUP)).hasMessageContaining("is damaged: it exceeds");
  }

  @Test
  void a_wrong_count_is_damage_even_if_the_checksum_is_forged() {
    MemoryStore store = new MemoryStore();
    BackupCatalog catalog = new BackupCatalog(store);
    ByteBuffer stored = ByteBuffer.wrap(store.bytesOf(writeEmptyBackup(catalog)));

    stored.putInt(stored.limit() - 4, Integer.MAX_VALUE);
    assertThatThrownBy(() -> catalog.read(BACKUP)).hasMessageContaining("wrong checksum");
    stored.putInt(0, Crc32cCombiner.of(stored, 4, stored.limit()));
    assertThatThrownBy(() -> catalog.read(BACKUP)).hasMessageContaining("damaged: it is malformed");
  }
}
