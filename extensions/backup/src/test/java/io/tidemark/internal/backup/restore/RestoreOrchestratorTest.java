package io.tidemark.internal.backup.restore;

import static io.tidemark.internal.backup.ScriptedCluster.assertContains;
import static io.tidemark.internal.backup.ScriptedCluster.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.ScriptedCluster;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.context.BackupSchedules;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestoreOrchestratorTest {
  private static final BackupTask CANCEL = new BackupTask(BackupTask.Kind.CANCEL_RESTORE, "");
  private static final UUID CALL = new UUID(4, 4);
  private static final long LATEST = Long.MAX_VALUE;

  private final MemoryStore store = new MemoryStore();
  private final ScriptedCluster production = new ScriptedCluster(store);
  private final ScriptedCluster other = new ScriptedCluster(store);

  RestoreOrchestratorTest() {
    production.createTopic("orders", 1);
    run(3_000, production, other);
  }

  private static BackupTask restore(String topic, long timeMs) {
    return new BackupTask(
        BackupTask.Kind.RESTORE, "shared", null, timeMs, topic, topic.isEmpty() ? "" : "copy");
  }

  private Backup chosen(BackupTask task) {
    return SelectedBackup.select(task, production.image.clusterId(), url -> production.catalog)
        .manifest()
        .backup();
  }

  @Test
  void
      restoring_to_a_time_whose_backup_has_expired_fails_instead_of_using_another_clusters_backup() {
    other.createTopic("orders", 1);
    run(3_000, other);
    run(30_000, production);

    assertContains(
        "no backup of cluster " + production.image.clusterId(),
        production.awaitTask(restore("orders", 6_000)));
    assertContains("several clusters", new ScriptedCluster(store).awaitTask(restore("", 6_000)));
  }

  @Test
  void
      a_backup_taken_after_the_clock_went_back_is_chosen_as_latest_but_not_for_an_earlier_backups_time() {
    Backup wanted = chosen(restore("orders", LATEST));
    production.clockAheadMs = -2_500;
    run(1_000, production);

    assertEquals(wanted, chosen(restore("orders", wanted.timeMs())));
    assertThat(chosen(restore("orders", LATEST)).id()).isGreaterThan(wanted.id());
  }

  @Test
  void a_topic_restore_chooses_a_partial_backup_that_is_newer_than_the_last_full_backup() {
    production.createTopic("never-backed-up", PartitionState.NO_LEADER);
    run(20_000, production);

    assertThat(chosen(restore("orders", LATEST)).timeMs()).isGreaterThan(20_000);
  }

  @Test
  void a_backup_that_another_cluster_is_restoring_does_not_expire_until_the_restore_is_cancelled() {
    other.requestTask(CALL, restore("", LATEST));
    run(30_000, other, production);
    Backup used = other.image.backups().restore().backup();
    assertEquals(used, production.backups().get(0));

    other.failOverController();
    other.awaitTask(CANCEL);
    run(2_000, other, production);

    assertFalse(production.backups().contains(used));
    assertTrue(other.image.backups().isClosedForRestore());
    assertContains("empty directories", other.requestTask(CALL, restore("", LATEST)));
  }

  @Test
  void
      cancelling_a_topic_restore_deletes_the_new_topic_and_only_a_new_request_id_restarts_the_restore() {
    production.requestTask(CALL, restore("orders", LATEST));
    run(1_000, production);

    production.awaitTask(CANCEL);

    assertContains("was cancelled", production.requestTask(CALL, restore("orders", LATEST)));
    run(1_000, production);
    assertEquals(Set.of("orders"), production.image.topicsByName().keySet());
    production.awaitTask(restore("orders", LATEST));
    assertEquals(Set.of("orders", "copy"), production.image.topicsByName().keySet());
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void a_cluster_that_restores_itself_pauses_its_side_effects_whether_or_not_its_original_runs(
      boolean runs, boolean mayWrite) {
    ScriptedCluster copy =
        new ScriptedCluster(
            new MemoryStore(store) {
              @Override
              public void put(String name, List<ByteBuffer> content) {
                if (!mayWrite) {
                  throw new ObjectStoreException("access denied", null);
                }
                super.put(name, content);
              }
            });
    copy.apply(
        new MetadataRecord.RestoreOrdered(
            1, new RestoreOrder("shared", RestoreOrder.NO_CLUSTER, LATEST, false)));

    run(5_000, copy, runs ? production : other);

    assertTrue(copy.image.backups().restore().running());
    assertTrue(copy.image.backups().origin().paused());
  }

  private MetadataRecord restoredFromProduction(boolean isPaused) {
    UUID id = production.image.clusterId();
    var order = new RestoreOrder("shared", RestoreOrder.NO_CLUSTER, LATEST, false);
    return new MetadataRecord.OriginChanged(
        new RestoreOrigin(id, id, 3_000, List.of(), order, isPaused));
  }

  @Test
  void a_finished_restore_is_backed_up_at_once() {
    other.settings = BackupSchedules.HOURLY;
    other.apply(restoredFromProduction(true));
    other.failOverController();
    run(5_000, other);
    int before = other.backups().size();

    other.apply(restoredFromProduction(false));
    run(5_000, other);

    assertEquals(before + 1, other.backups().size());
  }

  @Test
  void
      a_new_controller_requests_immediate_uploads_if_no_backup_was_taken_since_the_restore_finished() {
    var orders = other.createTopic("orders", 1);
    other.apply(restoredFromProduction(true));
    run(5_000, other);

    other.endOffsets.put(orders, 1L);
    other.apply(restoredFromProduction(false));
    other.failOverController();
    run(5_000, other);

    assertThat(other.uploadRequests).isGreaterThan(0);
  }
}
