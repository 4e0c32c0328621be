package io.tidemark.internal.catalog;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.record.encoding.Crc32cCombiner;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class BackupManifestTest {
  @Test
  void a_backup_in_an_older_format_is_refused() {
    ByteBuffer older =
        new BackupManifest(new Backup(new UUID(1, 1), 1, 1), MetadataImage.EMPTY, Map.of())
            .encode();
    older.put(4, (byte) 1).putInt(0, Crc32cCombiner.of(older, 4, older.limit() - 4));

    String message =
        assertThrows(IllegalArgumentException.class, () -> BackupManifest.decode(older))
            .getMessage();

    assertTrue(message.contains("format version 1, from a build before"), message);
  }
}
