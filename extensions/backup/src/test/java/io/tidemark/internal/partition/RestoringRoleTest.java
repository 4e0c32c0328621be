package io.tidemark.internal.partition;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Backup;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import io.tidemark.internal.replication.throttle.CatchUpScheduler;
import io.tidemark.internal.replication.throttle.ReplicationThrottle;
import io.tidemark.internal.time.Deadlines;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests how a replica downloads its backup, retries failed reads, and shares the node's turns to
 * download.
 */
class RestoringRoleTest {
  private static final int REPLICA = 1;
  private static final int EPOCH = 1;
  private static final long FIRST_BACKOFF_MS = 50;
  private static final RestoreState SOURCE =
      new RestoreState(
          RestoreState.Phase.FILLING,
          /* url= */ "",
          new Backup(ArchivedPartition.CLUSTER, 1, 0),
          /* askedMs= */ 0,
          RestoreState.TopicCopy.NONE,
          /* fencedBelow= */ 0);

  private final ReplicaScenario scenario = new ReplicaScenario(REPLICA);
  private final ScenarioEffects effects = new ScenarioEffects(scenario);
  private final ScenarioReplica replica = scenario.replica(REPLICA);

  @Test
  void only_the_first_read_opens_the_backup_and_the_next_read_overlaps_with_the_append() {
    beginRestore();

    download(appendAt(0));

    assertThat(reads())
        .extracting(ReplicaEffect.ReadBackup::restoreToOpen)
        .containsExactly(SOURCE, null);
    assertThat(replica.disk.isWriting()).isTrue();
  }

  @Test
  void downloading_pauses_while_a_downloaded_append_waits_for_the_disk() {
    beginRestore();
    download(appendAt(0));
    download(appendAt(1));
    assertThat(reads()).hasSize(2);

    scenario.runUntilIdle();

    assertThat(reads()).hasSize(3);
    assertThat(progress()).isEqualTo(BackupResponse.RestoreProgress.copyingAt(2));
    assertThat(replica.highWatermark()).isEqualTo(2);
  }

  @Test
  void no_read_overlaps_with_a_write_that_is_not_an_append() {
    beginRestore();

    download(new LogEvent.LogRestarted(10));

    assertThat(reads()).hasSize(1);
    assertThat(nextDeadline()).isEqualTo(Deadlines.NEVER);
  }

  @Test
  void the_restore_is_complete_only_when_the_last_append_is_durable() {
    beginRestore();
    download(appendAt(0));
    download(/* event= */ null);
    assertThat(progress().complete()).isFalse();

    scenario.settle();

    assertThat(progress()).isEqualTo(BackupResponse.RestoreProgress.completeAt(1));
    assertThat(reads()).hasSize(2);
    assertThat(replica.core.hasRestoreTurn()).isFalse();
  }

  @Test
  void consecutive_failed_reads_are_retried_after_a_backoff_and_cause_one_warning() {
    beginRestore();
    failRead();
    assertThat(nextDeadline()).isEqualTo(scenario.now() + FIRST_BACKOFF_MS * MS);

    scenario.advanceMs(FIRST_BACKOFF_MS);
    failRead();

    assertThat(reads()).hasSize(2);
    assertThat(replica.warnings).hasSize(1);
    assertThat(progress())
        .isEqualTo(
            new BackupResponse.RestoreProgress(
                /* endOffset= */ 0, /* complete= */ false, /* lost= */ false, "timeout"));
  }

  @Test
  void a_successful_read_resets_the_backoff() {
    beginRestore();
    failRead();
    scenario.advanceMs(FIRST_BACKOFF_MS);
    download(appendAt(0));

    failRead();

    assertThat(nextDeadline()).isEqualTo(scenario.now() + FIRST_BACKOFF_MS * MS);
  }

  @Test
  void a_replica_with_a_full_disk_downloads_nothing_and_reports_why() {
    replica.diskSpace = new ReplicaInput.DiskSpace(/* freeBytes= */ 0, "the disk is full");

    beginRestore();

    assertThat(reads()).isEmpty();
    assertThat(progress().failure()).isEqualTo("the disk is full");
  }

  @Test
  void a_replica_downloads_nothing_while_other_replicas_have_all_turns() {
    takeFreeTurns(replica.throttle.smallRestores());

    beginRestore();

    assertThat(reads()).isEmpty();
    assertThat(replica.core.hasRestoreTurn()).isFalse();
  }

  @Test
  void closing_a_restoring_replica_releases_its_turn() {
    beginRestore();
    assertThat(replica.core.hasRestoreTurn()).isTrue();

    replica.core.close();

    assertThat(takeFreeTurns(replica.throttle.smallRestores()))
        .isEqualTo(ReplicationThrottle.MAX_TURNS);
  }

  @Test
  void removing_a_restoring_replica_releases_its_turn() {
    beginRestore();

    scenario.input(REPLICA, new ReplicaInput.Removed());

    assertThat(takeFreeTurns(replica.throttle.smallRestores()))
        .isEqualTo(ReplicationThrottle.MAX_TURNS);
  }

  @Test
  void a_small_partition_is_restored_while_other_replicas_have_all_large_turns() {
    takeFreeTurns(replica.throttle.largeRestores());
    beginRestore();

    download(appendAt(0));
    download(/* event= */ null);
    scenario.settle();

    assertThat(progress()).isEqualTo(BackupResponse.RestoreProgress.completeAt(1));
  }

  @Test
  void a_large_partition_exchanges_its_small_turn_for_a_large_turn_without_a_backoff() {
    beginRestore();

    scenario.input(REPLICA, ReplicaInput.BackupRead.needingLargeTurn(lastReadId()));

    assertThat(reads())
        .extracting(ReplicaEffect.ReadBackup::isSmallTurn)
        .containsExactly(true, false);
    assertThat(takeFreeTurns(replica.throttle.smallRestores()))
        .isEqualTo(ReplicationThrottle.MAX_TURNS);
    assertThat(takeFreeTurns(replica.throttle.largeRestores()))
        .isEqualTo(ReplicationThrottle.MAX_TURNS - 1);
  }

  @Test
  void closing_a_replica_of_a_large_partition_releases_its_large_turn() {
    beginRestore();
    scenario.input(REPLICA, ReplicaInput.BackupRead.needingLargeTurn(lastReadId()));

    replica.core.close();

    assertThat(takeFreeTurns(replica.throttle.largeRestores()))
        .isEqualTo(ReplicationThrottle.MAX_TURNS);
  }

  @Test
  void a_large_partition_stays_incomplete_and_downloads_nothing_until_it_gets_a_large_turn() {
    takeFreeTurns(replica.throttle.largeRestores());
    beginRestore();

    scenario.input(REPLICA, ReplicaInput.BackupRead.needingLargeTurn(lastReadId()));

    assertThat(reads()).hasSize(1);
    assertThat(replica.core.hasRestoreTurn()).isFalse();
    assertThat(progress()).isEqualTo(BackupResponse.RestoreProgress.copyingAt(0));
    assertThat(nextDeadline()).isLessThan(Deadlines.NEVER);
  }

  /** Lets other replicas of the node take all free turns, and returns how many there were. */
  private int takeFreeTurns(CatchUpScheduler turns) {
    int taken = 0;
    while (turns.requestTurn(new Object(), scenario.now()) == scenario.now()) {
      taken++;
    }
    return taken;
  }

  private void beginRestore() {
    scenario.restore =
        new TopicRestoreState(
            SOURCE, /* sealed= */ false, /* retentionPaused= */ true, /* fencedBelow= */ 0);
    scenario.elect(PartitionState.NO_LEADER, EPOCH);
  }

  private static LogEvent appendAt(long offset) {
    return ScenarioBatches.appended(
        /* highWatermark= */ offset + 1, ScenarioBatches.storedBatch(/* epoch= */ 0, offset, "a"));
  }

  /** Completes the latest read with this event, or with the end of the backup for null. */
  private void download(LogEvent event) {
    scenario.input(
        REPLICA,
        new ReplicaInput.BackupRead(lastReadId(), event, /* failure= */ null, /* lost= */ false));
  }

  private void failRead() {
    scenario.input(
        REPLICA,
        new ReplicaInput.BackupRead(lastReadId(), /* event= */ null, "timeout", /* lost= */ false));
  }

  private long lastReadId() {
    return effects.last(ReplicaEffect.ReadBackup.class).requestId();
  }

  private List<ReplicaEffect.ReadBackup> reads() {
    return effects.all(ReplicaEffect.ReadBackup.class);
  }

  private long nextDeadline() {
    return replica.core.nextDeadline(scenario.now());
  }

  private BackupResponse.RestoreProgress progress() {
    long token = scenario.sendRequest(REPLICA, new BackupRequest.DescribeRestore(PARTITION, EPOCH));
    return (BackupResponse.RestoreProgress) effects.responseTo(token);
  }
}
