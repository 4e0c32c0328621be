package io.tidemark.internal.backup.continuous;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.ScriptedCluster;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupExpiryConstraints;
import io.tidemark.internal.backup.catalog.BackupManifest;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BackupExpiryTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final UUID READER = new UUID(2, 2);

  private final MemoryStore store = new MemoryStore();
  private final BackupCatalog catalog = new BackupCatalog(store);
  private final BackupExpiryConstraints constraints = new BackupExpiryConstraints(catalog, CLUSTER);
  private BackupManifest newest;

  BackupExpiryTest() {
    LongStream.of(100, 200, 300, 400, 500).forEach(this::writeBackup);
  }

  private void writeBackup(long ms) {
    newest =
        new BackupManifest(new Backup(CLUSTER, ms, ms), new ScriptedCluster(store).image, Map.of());
    catalog.write(newest);
  }

  private long oldestAfterExpiry(ObjectStore used) {
    BackupExpiry.deleteExpired(url -> new BackupCatalog(used), newest, null, Long.MAX_VALUE, 150);
    return catalog.list(CLUSTER).get(0).id();
  }

  @Test
  void backups_do_not_expire_while_no_new_one_completes() {
    assertEquals(300, oldestAfterExpiry(store));
  }

  @Test
  void expiry_uses_the_longest_retention_among_the_registered_nodes() {
    constraints.setRetention(1, 250);
    constraints.setRetention(9, 1_000);

    assertEquals(200, oldestAfterExpiry(store));
  }

  @Test
  void expiry_keeps_an_older_backup_if_the_oldest_retained_manifest_is_damaged() {
    store.bytesOf(store.list(CLUSTER + "/cuts/", "", 3).get(2))[9] ^= 1;

    assertEquals(200, oldestAfterExpiry(store));
  }

  @Test
  void a_pinned_backup_does_not_expire_until_the_pin_is_a_day_old() {
    constraints.pin(READER, catalog.list(CLUSTER).get(1));
    assertEquals(200, oldestAfterExpiry(store));

    writeBackup(Duration.ofHours(25).toMillis());
    assertEquals(500, oldestAfterExpiry(store));
  }

  @Test
  void a_restore_that_begins_during_the_expiry_keeps_its_backup() {
    MemoryStore racing =
        new MemoryStore(store) {
          @Override
          public void delete(String name) {
            constraints.pin(READER, catalog.list(CLUSTER).get(0));
            super.delete(name);
          }
        };

    assertEquals(100, oldestAfterExpiry(racing));
  }

  @Test
  void a_restore_that_begins_during_the_expiry_keeps_its_backup_if_another_deletion_fails() {
    Backup pinned = catalog.list(CLUSTER).getFirst();
    MemoryStore failing =
        new MemoryStore(store) {
          @Override
          public void delete(String name) {
            if (!catalog.list(CLUSTER).contains(pinned)) {
              throw new ObjectStoreException("SlowDown", null);
            }
            constraints.pin(READER, pinned);
            super.delete(name);
          }
        };

    assertThrows(ObjectStoreException.class, () -> oldestAfterExpiry(failing));

    assertEquals(100, oldestAfterExpiry(store));
  }
}
