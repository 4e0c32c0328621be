package io.tidemark.internal.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.internal.backup.context.BackupResponses;
import io.tidemark.internal.backup.context.BackupSchedules;
import io.tidemark.internal.backup.context.ReplicaRequestRounds;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.controller.decision.MetadataDecision;
import io.tidemark.internal.controller.topic.TopicDeletion;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.BackupStatus;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.BackupRequest.UploadRecords;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.protocol.replica.BackupResponse.UploadProgress;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** The topic has ten records that no backup has. A broker repeats its deletion every 100 ms. */
class BackupBeforeTopicDeletionTest extends StubBackupPort {
  private static final long RECORDS = 10;
  private static final String DELETED = "deleted";
  private static final String WAITING = "waits";
  private static final PartitionId ID = new PartitionId(new UUID(1, 1), 0);

  private final ReplicaRequestRounds rounds = new ReplicaRequestRounds(this);
  private ControllerResponse backup =
      BackupResponses.running(new BackupProgress(/* step= */ "", /* done= */ 0, /* total= */ 0));
  private final BackupBeforeTopicDeletion deletions =
      new BackupBeforeTopicDeletion(
          this, rounds, BackupSchedules.EVERY_SECOND, () -> null, _ -> () -> backup);
  private final Deque<Runnable> responses = new ArrayDeque<>();
  private long uploaded;
  private String failure = "";

  BackupBeforeTopicDeletionTest() {
    image = ControllerFixture.withBrokers(1).image;
    apply(new MetadataRecord.TopicCreated("orders", ID.topicId(), Map.of()));
    apply(
        new MetadataRecord.BackupsChanged(
            new BackupStatus(
                /* sinceMs= */ 1,
                /* lastCompleteMs= */ 0,
                /* overdueMs= */ 0,
                /* holdMs= */ 0,
                /* problem= */ "")));
    setLeader(1);
  }

  private void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  private void setLeader(int leader) {
    apply(new MetadataRecord.PartitionChanged(ID, SingleReplicaStates.ledBy(leader)));
  }

  @Override
  public void send(int broker, long requestId, ReplicaRequest<?> request) {
    BackupResponse response =
        request instanceof UploadRecords
            ? new UploadProgress(0, uploaded, failure)
            : new LogOffsets(0, RECORDS, RECORDS, RECORDS, false, ByteBuffer.allocate(0));
    responses.add(() -> rounds.handleResponse(requestId, response));
  }

  @Override
  public void submitChange(MetadataDecision decision, Consumer<ControllerResponse> respond) {
    MetadataBatchBuilder changes = new MetadataBatchBuilder(image);
    ControllerResponse response = decision.decide(changes);
    image = changes.image();
    respond.accept(response);
  }

  /**
   * Repeats the deletion for this long. Returns {@link #DELETED}, {@link #WAITING}, or the reason
   * for a rejection.
   */
  private String deleteFor(long ms) {
    for (long until = nowMs + ms; nowMs < until && !image.isDeleted(ID); nowMs += 100) {
      ControllerResponse response =
          deletions.handleDeletion(
              TopicDeletion.of(new ControllerRequest.DeleteTopic("orders", ID.topicId()), image));
      if (!response.error().isRetriable()) {
        return ((ControllerResponse.Failed) response).message();
      }
      while (!responses.isEmpty()) {
        responses.remove().run();
      }
    }
    return image.isDeleted(ID) ? DELETED : WAITING;
  }

  @Test
  void a_deletion_waits_for_a_slow_upload_and_then_for_the_backup() {
    assertEquals(WAITING, deleteFor(60_000));
    uploaded = 10;
    assertEquals(WAITING, deleteFor(1_000));
    backup = BackupResponses.done(List.of(new Backup(new UUID(2, 2), 1, nowMs)), 1);
    assertEquals(DELETED, deleteFor(100));
  }

  @Test
  void a_deletion_waits_as_long_as_the_backup_finds_more_partitions_in_the_store() {
    uploaded = 10;
    for (int found = 1; found <= 5; found++) {
      backup = BackupResponses.running(new BackupProgress("listing", found, /* total= */ 9));
      assertEquals(WAITING, deleteFor(15_000));
    }
    assertThat(deleteFor(6_000)).contains("the backup is listing");
  }

  @Test
  void the_deletion_is_rejected_if_the_final_backup_does_not_complete_in_time() {
    uploaded = 10;
    assertThat(deleteFor(21_000)).contains("no backup has its last records");
  }

  @Test
  void the_deletion_is_rejected_if_the_upload_fails_even_when_the_disk_is_full() {
    failure = "access denied";
    apply(new MetadataRecord.NodeChanged(1, NodeState.ACTIVE.with(NodeState.Disk.FULL)));
    assertThat(deleteFor(6_000)).contains("access denied");
  }

  @Test
  void deleting_a_leaderless_topic_waits_for_an_election_and_is_then_rejected() {
    setLeader(PartitionState.NO_LEADER);
    assertEquals(WAITING, deleteFor(4_000));
    assertThat(deleteFor(2_000)).contains("'orders' is unavailable");
  }

  @Test
  void a_topic_with_retention_bytes_0_needs_no_backup_before_its_deletion() {
    UUID id = new UUID(1, 2);
    apply(new MetadataRecord.TopicCreated("junk", id, Map.of("retention-bytes", "0")));
    assertNull(TopicDeletion.of(new ControllerRequest.DeleteTopic("junk", id), image));
  }
}
