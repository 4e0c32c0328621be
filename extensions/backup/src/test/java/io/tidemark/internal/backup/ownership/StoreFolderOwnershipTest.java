package io.tidemark.internal.backup.ownership;

import static io.tidemark.internal.backup.ScriptedCluster.assertContains;
import static io.tidemark.internal.backup.ScriptedCluster.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.ScriptedCluster;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StoreFolderOwnershipTest {
  private final MemoryStore store = new MemoryStore();
  private final ScriptedCluster production = new ScriptedCluster(store);

  StoreFolderOwnershipTest() {
    run(3_000, production);
  }

  private static boolean writes(ScriptedCluster cluster) {
    try {
      cluster.fencedStore.delete(cluster.image.clusterId() + "/any");
      return true;
    } catch (ObjectStoreException e) {
      return false;
    }
  }

  private static ScriptedCluster recovered(ScriptedCluster cluster) {
    List<Integer> registered = RegisteredBroker.addressHashes(cluster.image.brokers().values());
    cluster.apply(
        new MetadataRecord.StoreWriterChanged(
            cluster.image.backups().storeOwnership().afterQuorumRecovery(registered)));
    return cluster;
  }

  private void assertNeverWrites(ScriptedCluster staging) {
    for (int i = 0; i < 300; i++) {
      assertFalse(writes(staging));
      run(100, staging, production);
    }
    assertTrue(writes(production));
    assertContains("this one is fenced", staging.problem());
    assertContains("another cluster with the same ID, at ", production.problem());
  }

  @Test
  void a_cluster_cloned_from_outdated_disks_is_fenced_even_while_the_original_is_down() {
    ScriptedCluster staging = production.copy();
    run(2_000, production);
    run(60_000, staging);

    assertNeverWrites(staging);
    assertContains("quorum fork", staging.awaitTask(new BackupTask(BackupTask.Kind.TAKE, "")));
  }

  @Test
  void
      an_up_to_date_clone_at_the_same_address_is_fenced_even_if_the_originals_backups_are_stalled() {
    production.createTopic("silent", 2);
    production.responseDelaysMs.put(2, 1_000_000L);
    ScriptedCluster staging = production.copy();
    staging.restartAt("production:1");

    assertNeverWrites(staging);
  }

  @Test
  void an_original_cluster_that_starts_shortly_after_its_clone_keeps_the_backup_folder() {
    ScriptedCluster staging = production.copy();
    production.restartAt("production:1");
    run(10_000, staging);

    assertNeverWrites(staging);
  }

  @Test
  void a_clone_with_a_force_recovered_quorum_stays_fenced_when_the_original_stops() {
    ScriptedCluster staging = recovered(production.copy());
    run(5_000, production);
    assertNeverWrites(staging);

    recovered(staging).restartAt("staging:1");
    run(60_000, staging);

    assertFalse(writes(staging));
  }

  @Test
  void a_force_recovered_cluster_whose_metadata_lacks_the_last_backups_resumes_taking_backups() {
    ScriptedCluster survivor = recovered(production.copy());
    survivor.restartAt("production:1");
    run(60_000, production);
    List<Backup> before = production.backups();

    run(25_000, survivor);

    List<Backup> after = survivor.backups();
    assertFalse(before.contains(after.get(after.size() - 1)));
    assertEquals("", survivor.problem());
  }

  @ParameterizedTest
  @ValueSource(strings = {"production:1", "staging:1"})
  void
      a_force_recovered_cluster_that_lacks_the_first_fencing_token_writes_only_at_its_original_address(
          String address) {
    ScriptedCluster original = new ScriptedCluster(store);
    ScriptedCluster survivor = original.copy();
    survivor.restartAt("production:1");
    recovered(survivor).restartAt(address);
    run(3_000, original);

    run(25_000, survivor);

    assertEquals(address.equals("production:1"), writes(survivor));
  }

  @Test
  void a_forced_quorum_recovery_does_not_mark_the_cluster_as_having_used_a_backup_store() {
    var backups = recovered(new ScriptedCluster(store)).image.backups();

    assertFalse(backups.status().enabled());
    assertEquals(0, backups.storeOwnership().currentToken().number());
    assertNotEquals(StoreOwnership.Status.FENCED, backups.storeOwnership().standing());
  }

  @Test
  void a_stalled_owner_is_fenced_after_a_takeover_and_no_backup_expires_while_both_clusters_run() {
    ScriptedCluster staging = production.copy();
    staging.restartAt(ScriptedCluster.SETTINGS.newClusterAddress());
    run(22_000, staging);
    production.nowMs += 22_000;
    assertFalse(writes(production));
    run(3_000, production, staging);
    List<Backup> before = staging.backups();

    run(60_000, production, staging);

    assertTrue(staging.backups().containsAll(before));
    assertContains("production:1", staging.problem());
    run(60_000, staging);
    assertEquals("", staging.problem());
    assertFalse(staging.backups().contains(before.get(0)));
  }

  @Test
  void backups_resume_once_a_planted_object_with_a_huge_backup_id_is_deleted() {
    String folder = production.image.clusterId() + "/";
    String forged = folder + "cuts/999999999999999999-1";
    store.put(forged, List.of());
    store.list(folder + "writer/", "", Integer.MAX_VALUE).forEach(store::delete);
    run(10_000, production);

    store.delete(forged);
    List<Backup> before = production.backups();
    run(30_000, production);

    assertFalse(before.containsAll(production.backups()));
  }

  @Test
  void once_a_folder_has_tokens_their_listings_skip_the_deleted_ones_which_leave_no_history() {
    List<String> calls = new ArrayList<>();
    ScriptedCluster cluster =
        new ScriptedCluster(
            new MemoryStore() {
              @Override
              public List<String> list(String folder, String after, int limit) {
                if (after.isEmpty()) {
                  calls.add(folder);
                }
                return super.list(folder, after, limit);
              }

              @Override
              public void delete(String name) {
                calls.add(name);
                super.delete(name);
              }

              @Override
              public void deleteWithoutHistory(String name) {
                super.delete(name);
              }
            });
    run(400_000, cluster);
    calls.clear();

    run(130_000, cluster);

    assertThat(calls).isNotEmpty().noneMatch(it -> it.contains("/writer/"));
    assertThat(cluster.catalog.store().list(cluster.image.clusterId() + "/writer/", "", 9))
        .hasSizeBetween(3, 4);
  }

  @Test
  void backups_continue_without_delay_after_a_controller_failover() {
    int before = production.backups().size();
    production.failOverController();

    run(1_100, production);

    assertEquals(before + 1, production.backups().size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_up_to_date_clone_at_a_new_address_cannot_take_over_the_folder_while_the_original_is_down(
      boolean isRecovered) {
    ScriptedCluster staging = isRecovered ? recovered(production.copy()) : production.copy();
    run(120_000, staging);
    assertFalse(writes(staging));
    assertContains("new-cluster-address = \"staging:1\"", staging.problem());

    production.restartAt("production:1");
    assertNeverWrites(staging);
  }
}
