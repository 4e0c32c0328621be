package io.tidemark.internal.backup.continuous;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.StubBackupPort;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.backup.context.BackupSchedules;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.backup.restore.EmptyClusterCheck;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupRequest.DescribeLog;
import io.tidemark.internal.protocol.replica.BackupRequest.PauseCommits;
import io.tidemark.internal.protocol.replica.BackupRequest.ResumeCommits;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** A controller with two partitions, whose leaders answer as the test says. */
class ManifestCaptureAttemptTest extends StubBackupPort {

  private static final UUID TOPIC = new UUID(1, 1);

  private final ReplicaRequestRounds rounds = new ReplicaRequestRounds(this);
  private final Map<Long, BackupRequest> pendingRequests = new LinkedHashMap<>();
  private BackupManifest manifest;
  private String failure;

  ManifestCaptureAttemptTest() {
    apply(new MetadataRecord.ClusterNamed(new UUID(7, 7)));
    apply(new MetadataRecord.TopicCreated("orders", TOPIC, Map.of()));
    setLeaderEpoch(0, 0);
    setLeaderEpoch(1, 0);
    new ManifestCaptureAttempt(
            this,
            rounds,
            BackupSchedules.EVERY_SECOND,
            new ManifestCaptureAttempt.AttemptHistory(),
            why -> failure = why)
        .start(() -> 1, (taken, holdMs) -> manifest = taken);
  }

  private void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  private void setLeaderEpoch(int partition, int epoch) {
    apply(
        new MetadataRecord.PartitionChanged(
            new PartitionId(TOPIC, partition),
            new PartitionState(List.of(1), List.of(1), List.of(), 1, epoch, epoch, false)));
  }

  /** The leaders without a high watermark here stay silent until their time is up. */
  private void respondTo(Class<? extends BackupRequest> kind, long... highWatermarks) {
    assertEquals(
        List.of(kind, kind), pendingRequests.values().stream().map(Object::getClass).toList());
    List<Long> ids = List.copyOf(pendingRequests.keySet());
    pendingRequests.clear();
    for (int i = 0; i < highWatermarks.length; i++) {
      long end = highWatermarks[i];
      rounds.handleResponse(
          ids.get(i), new LogOffsets(0, end, end, end, false, ByteBuffer.allocate(0)));
    }
    if (highWatermarks.length < ids.size()) {
      nowMs += 10_000;
      rounds.completeOrRetryRounds();
    }
  }

  private void assertFailed(String reason) {
    assertNull(manifest);
    assertTrue(failure.contains(reason), failure);
  }

  @Test
  void the_manifest_has_the_high_watermarks_at_which_commits_were_paused() {
    respondTo(DescribeLog.class, 1, 2);
    respondTo(PauseCommits.class, 3, 4);
    respondTo(ResumeCommits.class, 3, 4);

    assertEquals(
        List.of(3L, 4L),
        manifest.partitions().values().stream().map(it -> it.range().endOffset()).toList());
  }

  @Test
  void an_unresponsive_leader_fails_the_capture_before_any_leader_pauses_commits() {
    respondTo(DescribeLog.class, 1);

    assertFailed("partition 1 of topic 'orders': broker 1 does not answer");
    assertEquals(Map.of(), pendingRequests);
  }

  /** Checks scenario a03. */
  @Test
  void a_leader_that_ignores_the_pause_request_fails_the_capture_and_all_leaders_are_resumed() {
    respondTo(DescribeLog.class, 1, 2);
    respondTo(PauseCommits.class, 3);
    respondTo(ResumeCommits.class, 3, 4);

    assertFailed("does not answer");
  }

  /** Checks scenario a03. */
  @Test
  void a_high_watermark_that_advances_during_the_commit_pause_fails_the_capture() {
    respondTo(DescribeLog.class, 1, 2);
    respondTo(PauseCommits.class, 3, 4);
    respondTo(ResumeCommits.class, 3, 5);

    assertFailed("within 200 ms");
  }

  /** Checks scenario a03. */
  @Test
  void a_leader_epoch_change_during_the_commit_pause_fails_the_capture() {
    respondTo(DescribeLog.class, 1, 2);
    respondTo(PauseCommits.class, 3, 4);
    setLeaderEpoch(1, 1);
    respondTo(ResumeCommits.class, 3, 4);

    assertFailed("has just changed");
  }

  @Test
  void a_deleted_topic_without_uploads_is_left_out_only_if_no_backup_has_it() {
    LogRange range = new LogRange(0, 1, LeaderEpochs.EMPTY.assign(0, 0));
    LogRange empty = new LogRange(0, 0, LeaderEpochs.EMPTY);
    BackupManifest waiting =
        new BackupManifest(
            new Backup(image.clusterId(), 1, 1),
            image,
            Map.of(
                new PartitionId(TOPIC, 0),
                new BackupManifest.PartitionRange(range, 1),
                new PartitionId(TOPIC, 1),
                new BackupManifest.PartitionRange(empty, 0)));
    BackupCatalog catalog = new BackupCatalog(new MemoryStore());
    assertFalse(completes(waiting, catalog, null));
    BackupManifest earlier = new BackupManifest(waiting.backup(), image, Map.of());

    apply(new MetadataRecord.TopicDeleted(TOPIC));

    assertFalse(completes(waiting, catalog, earlier));
    assertTrue(completes(waiting, catalog, null));
    assertEquals(List.of(), catalog.read(waiting.backup()).topics());
  }

  @Override
  public void send(int broker, long requestId, ReplicaRequest<?> request) {
    pendingRequests.put(requestId, (BackupRequest) request);
  }

  @Test
  void the_empty_cluster_check_before_a_restore_retries_instead_of_failing_when_leaders_time_out() {
    pendingRequests.clear();
    List<String> results = new ArrayList<>();
    new EmptyClusterCheck(image, false, results::add, results::add).start(rounds, 1_000);

    respondTo(DescribeLog.class);
    assertEquals(List.of(), results);
    respondTo(DescribeLog.class, 1, 2);

    assertEquals(List.of("topic 'orders' has records"), results);
  }

  private boolean completes(
      BackupManifest manifest, BackupCatalog catalog, BackupManifest lastBackup) {
    List<PendingManifest> pending = List.of(new PendingManifest(manifest, 1, 0));
    return new ManifestCheck(_ -> catalog, pending, new DistrustedPartitions(), lastBackup)
            .writeComplete(image)
        != null;
  }
}
