package io.tidemark.internal.backup.continuous;

import static io.tidemark.internal.backup.ScriptedCluster.assertContains;
import static io.tidemark.internal.backup.ScriptedCluster.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.common.Compression;
import io.tidemark.internal.backup.ScriptedCluster;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.ObjectUpload;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.coordinator.transaction.TransactionRecord;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.ProducerStates;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.TransactionState;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.replication.leader.PendingBatches;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ContinuousBackupTest {
  private static final BackupTask TAKE = new BackupTask(BackupTask.Kind.TAKE, "");

  private final MemoryStore store = new MemoryStore();
  private final ScriptedCluster cluster = new ScriptedCluster(store);
  private final PartitionId orders = cluster.createTopic("orders", 1);
  private final PartitionId scratch = cluster.createTopic("scratch", 2);
  private LogState transactions = LogState.EMPTY;

  ContinuousBackupTest() {
    run(3_000, cluster);
  }

  private String uploadGarbage() {
    String name =
        cluster.catalog.folder(cluster.image.clusterId(), orders).path()
            + new ObjectName(
                /* endOffset= */ 1,
                /* firstOffset= */ 0,
                /* epoch= */ 0,
                /* maxTimestamp= */ 0,
                /* uploadedAtMs= */ 0,
                /* batchBytes= */ 9,
                /* base= */ null);
    store.put(name, List.of(ByteBuffer.allocate(20)));
    cluster.endOffsets.put(orders, 1L);
    return name;
  }

  private void commit(PartitionId coordinator, PartitionId written) {
    var producer = new TransactionRecord.Identity(1, (short) 0);
    var record =
        new TransactionRecord.Changed(
            /* epoch= */ 0,
            "id",
            new TransactionRecord.Owner(
                new UUID(0, 0), /* name= */ "", /* sinceMs= */ 0, /* timeoutMs= */ 1),
            /* current= */ producer,
            /* last= */ producer,
            /* marker= */ producer,
            /* legacy= */ false,
            /* number= */ 1,
            TransactionState.PREPARE_COMMIT,
            List.of(written),
            /* startedMs= */ 0,
            /* updatedMs= */ 0);
    long from = transactions.endOffset();
    PendingBatches pending = new PendingBatches(0, from);
    RecordBatchBuilder batch = new RecordBatchBuilder(Compression.NONE, 1_024);
    batch.append(0, null, ByteBuffer.wrap(TransactionRecord.CODEC.encode(record)), List.of());
    pending.add(RecordBatch.at(batch.build(0, -1), 0));
    ParsedBatches batches = pending.drainNextWrite();
    transactions = transactions.apply(new LogEvent.BatchesAppended(batches, from + 1));
    new ObjectUpload(transactions, from, from + 1, ProducerStates.EMPTY, null, 1_024)
        .run(
            (start, limit, bytes) -> RecordBatches.join(batches.list()),
            cluster.catalog.folder(cluster.image.clusterId(), coordinator),
            0);
    cluster.endOffsets.put(coordinator, from + 1);
  }

  private void assertOnlySingleTopicsAreBackedUp() {
    List<Backup> before = cluster.backups();
    run(20_000, cluster);

    List<Backup> partial = cluster.catalog.listPartial(cluster.image.clusterId());
    BackupManifest last = cluster.catalog.read(partial.get(partial.size() - 1));
    assertEquals(before, cluster.backups());
    assertTrue(last.partitions().containsKey(orders));
    assertFalse(last.partitions().containsKey(scratch));
  }

  @Test
  void
      backups_reuse_the_last_state_of_an_offline_partition_and_report_this_until_it_has_a_leader() {
    cluster.setLeader(scratch, PartitionState.NO_LEADER);

    assertContains(
        "done, but partition 0 of topic 'scratch' was unavailable", cluster.awaitTask(TAKE));
    run(30_000, cluster);
    assertContains("as of 1970-01-01T00:00:03Z", cluster.problem());
    assertEquals(Map.of(scratch, 3_000L), cluster.catalog.read(cluster.backups().get(0)).older());

    cluster.setLeader(scratch, 2);
    run(2_000, cluster);
    assertEquals("", cluster.problem());
  }

  @Test
  void backups_become_partial_once_a_transaction_commits_to_an_offline_partition() {
    PartitionId coordinator = cluster.createTopic(TopicName.TRANSACTIONS, 1);
    cluster.setLeader(scratch, PartitionState.NO_LEADER);
    commit(coordinator, orders);
    assertContains("done, but", cluster.awaitTask(TAKE));

    commit(coordinator, scratch);

    assertOnlySingleTopicsAreBackedUp();
    assertContains("'scratch' is unavailable", cluster.problem());
  }

  @Test
  void a_topic_whose_upload_never_completes_does_not_prevent_partial_backups_of_other_topics() {
    cluster.endOffsets.put(scratch, 1L);

    assertOnlySingleTopicsAreBackedUp();
  }

  @Test
  void
      a_slow_leader_is_included_in_the_backup_without_prolonging_the_commit_pause_of_other_leaders() {
    cluster.responseDelaysMs.put(2, 3_000L);

    assertContains("step=done, done=2", cluster.awaitTask(TAKE));
    assertEquals(Map.of(1, 200L, 2, 6_200L), cluster.longestPauseMs);
  }

  @Test
  void the_background_scrub_deletes_a_damaged_object_and_reports_it_as_missing() {
    String object = uploadGarbage();

    run(12_000, cluster);

    assertThrows(ObjectStoreException.class, () -> store.bytesOf(object));
    assertContains("is missing", cluster.problem());
  }

  @Test
  void after_the_store_is_emptied_no_backup_is_written_that_refers_to_the_lost_objects() {
    commit(orders, orders);
    run(2_000, cluster);
    store.list("", "", Integer.MAX_VALUE).forEach(store::delete);

    run(4_000, cluster);

    assertEquals(List.of(), cluster.backups());
    assertContains("missing", cluster.problem());
  }

  @Test
  void the_loss_of_the_newest_objects_is_reported_without_waiting_for_the_scrub() {
    List<String> old = store.list("", "", Integer.MAX_VALUE);
    commit(orders, orders);
    // End between two renewals of the fencing token, since a renewal would replace the lost one.
    run(3_500, cluster);

    store.list("", "", Integer.MAX_VALUE).stream()
        .filter(it -> !old.contains(it) && !it.contains("/cuts/"))
        .forEach(store::delete);
    run(4_000, cluster);

    assertContains("missing", cluster.problem());
  }

  @Test
  void a_store_that_lacks_the_last_backup_is_reported_after_a_restart() {
    cluster.endOffsets.put(orders, 1L);
    store.list("", "", Integer.MAX_VALUE).forEach(store::delete);
    cluster.restartAt("production:1");

    run(3_000, cluster);

    assertContains("lacks the last backup", cluster.problem());
  }

  @Test
  void
      a_damaged_object_without_a_local_copy_is_kept_and_still_reported_after_a_controller_failover() {
    String object = uploadGarbage();
    cluster.logStartOffset = 1;
    run(12_000, cluster);
    cluster.failOverController();

    assertContains("is damaged, and its records are on no disk", cluster.awaitTask(TAKE));
    assertEquals(20, store.bytesOf(object).length);
  }

  @Test
  void a_single_node_with_a_wrong_clock_deletes_backups_neither_early_nor_late() {
    List<Backup> before = cluster.backups();
    cluster.clockAheadMs = Duration.ofDays(8).toMillis();
    cluster.restartAt("production:1");
    run(9_000, cluster);
    assertThat(cluster.backups().size()).isGreaterThan(before.size());
    assertThat(cluster.backups().containsAll(before)).isTrue();

    cluster.clockAheadMs = 0;
    run(15_000, cluster);
    assertThat(cluster.backups()).allMatch(it -> it.timeMs() <= cluster.nowMs);
  }
}
