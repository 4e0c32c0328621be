package io.tidemark.internal.backup.continuous;

import static io.tidemark.internal.backup.ScriptedCluster.SETTINGS;
import static io.tidemark.internal.backup.ScriptedCluster.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.ScriptedCluster;
import io.tidemark.internal.backup.StorePort;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupHealth;
import io.tidemark.internal.metadata.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The scrub checks the manifest of the last backup, without which nothing can be restored. */
class BackupScrubberTest {
  private final MemoryStore store = new MemoryStore();
  private final StorePort port = new StorePort(store);
  private final List<String> losses = new ArrayList<>();
  private final BackupScrubber scrub =
      new BackupScrubber(port, SETTINGS, new BackupHealth(port, SETTINGS), losses::add);
  private final BackupManifest last;
  private final String manifest;

  BackupScrubberTest() {
    MetadataImage image = new ScriptedCluster(store).image;
    last = new BackupManifest(new Backup(image.clusterId(), 1, 1_000), image, Map.of());
    port.catalog.write(last);
    manifest = store.list(image.clusterId() + "/cuts/", "", 1).get(0);
  }

  private void scrubOnce() {
    port.nowMs += SETTINGS.intervalMs();
    scrub.step(last);
    port.runOffloaded();
  }

  private void assertIsReported(Runnable damage) {
    scrubOnce();
    assertEquals(List.of(), losses);

    damage.run();
    scrubOnce();

    assertEquals(1, losses.size());
    assertContains("1970-01-01T00:00:01Z is missing or damaged", losses.get(0));
  }

  @Test
  void a_missing_manifest_is_reported() {
    assertIsReported(() -> store.delete(manifest));
  }

  @Test
  void a_manifest_with_a_flipped_bit_is_reported() {
    assertIsReported(() -> store.bytesOf(manifest)[9] ^= 1);
  }
}
