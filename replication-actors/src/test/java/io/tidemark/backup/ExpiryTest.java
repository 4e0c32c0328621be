package io.tidemark.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.archive.MemoryStore;
import io.tidemark.catalog.Catalog;
import io.tidemark.catalog.Cut;
import io.tidemark.common.Backup;
import io.tidemark.metadata.MetadataImage;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ExpiryTest {
  private static final UUID CLUSTER = new UUID(1, 1);

  @Test
  void backups_do_not_expire_while_no_new_one_completes() {
    Catalog catalog = new Catalog(new MemoryStore());
    Cut newest = null;
    for (int i = 1; i <= 5; i++) {
      newest = new Cut(new Backup(CLUSTER, i, i * 100L), MetadataImage.EMPTY, Map.of());
      catalog.write(newest);
    }

    Expiry.run(catalog, newest, 1_000_000, 250);

    assertEquals(
        List.of(200L, 300L, 400L, 500L),
        catalog.list(CLUSTER).stream().map(Backup::timeMs).toList());
  }
}
