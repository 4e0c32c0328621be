package io.tidemark.internal.backup.restore;

import static io.tidemark.internal.protocol.metadata.RestoreOrder.NO_CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.BackupCore;
import io.tidemark.internal.backup.StubBackupPort;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupCatalogProvider;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupSchedules;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Which backup {@code tidemark.restore.from} takes, and when it waits for an operator. */
class StartupRestoreTest extends StubBackupPort {
  private static final RestoreOrder LATEST = order(NO_CLUSTER, Long.MAX_VALUE);

  private final BackupCatalog store = new BackupCatalog(new MemoryStore());
  private BackupCatalog own = store;
  private boolean isStoreUnreachable;
  private long clusters;
  private BackupCore core;

  private static RestoreOrder order(UUID cluster, long timeMs) {
    return new RestoreOrder("/store", cluster, timeMs, false);
  }

  @Override
  public <T> void offload(
      Function<BackupCatalogProvider, T> work,
      Consumer<T> done,
      Consumer<RuntimeException> failed) {
    try {
      if (isStoreUnreachable) {
        throw new ObjectStoreException("the store is away", null);
      }
      done.accept(work.apply(url -> url.isEmpty() ? own : store));
    } catch (IllegalArgumentException | ObjectStoreException e) {
      failed.accept(e);
    }
  }

  @Override
  public void submitChange(MetadataDecision decision, Consumer<ControllerResponse> respond) {
    MetadataBatchBuilder changes = new MetadataBatchBuilder(image);
    ControllerResponse response = decision.decide(changes);
    image = changes.image();
    respond.accept(response);
  }

  private void add(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  private void createCluster() {
    image = ControllerFixture.withBrokers(1).image;
    add(new MetadataRecord.ClusterNamed(new UUID(9, ++clusters)));
  }

  /** Starts a new cluster, and returns the backup that it restores; null for none. */
  private Backup start(RestoreOrder... orders) {
    createCluster();
    for (int i = 0; i < orders.length; i++) {
      add(new MetadataRecord.RestoreOrdered(i + 1, orders[i]));
    }
    failure = null;
    core = new BackupCore(BackupSchedules.EVERY_SECOND, this);
    return run();
  }

  private Backup run() {
    for (int i = 0; i < 200 && !image.backups().restore().running(); i++) {
      nowMs += 100;
      core.step();
    }
    return image.backups().restore().running() ? image.backups().restore().backup() : null;
  }

  /** Takes a backup after the operator has finished the restore. */
  private Backup backUp() {
    RestoreOrigin origin = image.backups().origin();
    return backUp(image.clusterId(), origin.withOrder(origin.order(), false));
  }

  private Backup backUp(UUID cluster, RestoreOrigin origin) {
    ControllerFixture source = ControllerFixture.withBrokers(1);
    PartitionId orders = source.createTopic("orders", 1, Map.of());
    image = source.image;
    add(new MetadataRecord.ClusterNamed(cluster));
    add(new MetadataRecord.OriginChanged(origin));
    nowMs += 1_000;
    Backup backup = new Backup(cluster, nowMs, nowMs);
    own.write(
        new BackupManifest(
            backup,
            image,
            Map.of(
                orders,
                new BackupManifest.PartitionRange(
                    new LogRange(0, 0, LeaderEpochs.of(List.of())), 0))));
    return backup;
  }

  private Backup backUpNewCluster() {
    createCluster();
    return backUp();
  }

  private void assertWaits(String reason, RestoreOrder... orders) {
    assertNull(start(orders));
    assertTrue(failure.contains(reason), failure);
  }

  @Test
  void with_an_empty_store_the_restore_waits_instead_of_starting_an_empty_cluster() {
    assertWaits("/store has no backup", LATEST);
  }

  @Test
  void the_restore_waits_for_an_unreachable_store_and_starts_when_the_store_returns() {
    Backup backup = backUpNewCluster();
    isStoreUnreachable = true;
    assertWaits("the store is away", LATEST);

    isStoreUnreachable = false;

    assertEquals(backup, run());
    core.step();
    assertNull(failure);
  }

  @Test
  void the_restore_waits_if_nodes_have_conflicting_restore_settings() {
    assertWaits(
        "restart those that are wrong: nodes [",
        LATEST,
        order(NO_CLUSTER, backUpNewCluster().timeMs()));
  }

  @Test
  void the_restore_waits_if_the_requested_time_is_before_the_first_backup() {
    backUpNewCluster();

    assertWaits("1970", order(NO_CLUSTER, 1));
  }

  @Test
  void each_successive_restore_uses_the_backup_of_the_most_recently_restored_cluster() {
    Backup last = backUpNewCluster();
    for (int disaster = 0; disaster < 3; disaster++) {
      assertEquals(last, start(LATEST));
      last = backUp();
    }
  }

  @Test
  void
      a_store_with_several_clusters_requires_a_cluster_id_which_also_selects_restored_successors() {
    Backup ours = backUpNewCluster();
    backUpNewCluster();
    RestoreOrder named = order(ours.clusterId(), Long.MAX_VALUE);

    assertWaits("several clusters", LATEST);
    assertEquals(ours, start(named));
    assertEquals(backUp(), start(named));
  }

  @Test
  void
      the_restore_waits_for_a_cluster_id_if_both_the_original_and_a_restored_copy_kept_taking_backups() {
    Backup production = backUpNewCluster();
    start(LATEST);
    Backup staging = backUp();
    RestoreOrigin ofStaging = image.backups().origin();
    backUp(production.clusterId(), RestoreOrigin.NONE);
    backUp(staging.clusterId(), ofStaging);

    assertWaits("several clusters", LATEST);
  }

  @Test
  void the_backup_of_a_finished_restore_is_preferred_to_backups_of_earlier_abandoned_restores() {
    Backup first = backUpNewCluster();
    start(LATEST);
    UUID staging = image.clusterId();
    RestoreOrigin ofStaging = image.backups().origin().withOrder(LATEST, true);
    Backup last = backUp(first.clusterId(), RestoreOrigin.NONE);
    backUp(staging, ofStaging);

    assertEquals(last, start(order(last.clusterId(), Long.MAX_VALUE)));
    assertEquals(backUp(), start(LATEST));
  }

  @Test
  void
      a_restore_drill_can_use_the_backup_of_a_forked_cluster_whose_side_effects_are_still_paused() {
    Backup fork = backUp(new UUID(8, 8), RestoreOrigin.NONE.withOrder(RestoreOrder.NONE, true));

    assertEquals(fork, start(new RestoreOrder("/store", NO_CLUSTER, Long.MAX_VALUE, true)));
  }

  @Test
  void a_restore_ignores_backups_taken_by_a_restore_drill() {
    Backup production = backUpNewCluster();
    start(new RestoreOrder("/store", NO_CLUSTER, Long.MAX_VALUE, true));
    backUp(image.clusterId(), image.backups().origin());

    assertEquals(production, start(LATEST));
  }

  @Test
  void a_restore_time_that_was_already_used_is_rejected_but_a_different_time_is_accepted() {
    Backup first = backUpNewCluster();
    Backup second = backUp();
    assertEquals(second, start(order(NO_CLUSTER, second.timeMs())));
    backUp();

    assertWaits("used before", order(NO_CLUSTER, second.timeMs()));
    assertEquals(first, start(order(NO_CLUSTER, first.timeMs())));
    assertEquals(backUp(), start(LATEST));
  }

  @Test
  void a_former_backup_store_is_used_only_for_times_before_the_backups_in_the_current_store() {
    Backup old = backUpNewCluster();
    own = new BackupCatalog(new MemoryStore());
    Backup newer = backUp();

    assertWaits("to tidemark.backup.url", LATEST);
    assertWaits("to tidemark.backup.url", order(NO_CLUSTER, newer.timeMs()));
    assertEquals(old, start(order(NO_CLUSTER, old.timeMs())));
  }

  @Test
  void
      after_a_point_in_time_restore_the_old_store_is_rejected_if_the_current_store_has_newer_backups() {
    Backup old = backUpNewCluster();
    own = new BackupCatalog(new MemoryStore());
    start(order(NO_CLUSTER, old.timeMs()));
    backUp();

    assertWaits("to tidemark.backup.url", LATEST);
  }

  @Test
  void
      after_a_point_in_time_restore_the_old_cluster_id_is_rejected_if_the_new_cluster_has_backups() {
    Backup old = backUpNewCluster();
    start(order(old.clusterId(), old.timeMs()));
    Backup newer = backUp();

    assertWaits("name it in", order(old.clusterId(), Long.MAX_VALUE));
    assertEquals(newer, start(order(newer.clusterId(), Long.MAX_VALUE)));
  }

  @Test
  void a_damaged_latest_manifest_blocks_the_restore_but_an_earlier_time_can_be_restored() {
    Backup first = backUpNewCluster();
    backUp();
    store.store().put(store.store().list(first.clusterId() + "/cuts/", "", 2).get(1), List.of());

    assertWaits("damaged", LATEST);
    assertEquals(first, start(order(NO_CLUSTER, first.timeMs())));
  }

  @Test
  void repeating_a_restore_from_the_old_store_is_rejected_once_the_restored_cluster_has_backups() {
    backUpNewCluster();
    own = new BackupCatalog(new MemoryStore());
    start(LATEST);
    backUp();

    assertWaits("used before", LATEST);
  }

  @Test
  void backups_of_an_unfinished_restore_make_the_next_restore_wait_for_an_explicit_cluster_id() {
    Backup original = backUpNewCluster();
    start(LATEST);
    Backup moved = backUp(image.clusterId(), image.backups().origin().withOrder(LATEST, true));

    assertWaits("several clusters", LATEST);
    assertEquals(moved, start(order(moved.clusterId(), Long.MAX_VALUE)));
    assertEquals(original, start(new RestoreOrder("/store", NO_CLUSTER, Long.MAX_VALUE, true)));
    backUp(original.clusterId(), RestoreOrigin.NONE);
    assertWaits("restore not finished", LATEST);
  }
}
