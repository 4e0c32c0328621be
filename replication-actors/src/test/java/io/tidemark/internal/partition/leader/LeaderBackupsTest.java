package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.LeaderFixture.EPOCH;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.partition.model.ReplicaMemoryAccount;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupResponse.LogOffsets;
import io.tidemark.internal.replication.ReplicaSettings;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** A backup's pause of the high watermark ends on request, or by itself if the controller fails. */
class LeaderBackupsTest {
  private static final long PAUSE_MS = 1_000;

  private final LeaderFixture fixture = new LeaderFixture();
  private final PendingProduces pendingProduces =
      new PendingProduces(
          fixture.leader,
          fixture.isr,
          ReplicaSettings.DEFAULT,
          fixture.writer,
          new UnknownProducerPolicy(),
          new ReplicaMemoryAccount(MemoryBudget.unlimited(), "orders"));
  private final LeaderBackups backups =
      new LeaderBackups(
          fixture.leader, fixture.isr, fixture.writer, pendingProduces, /* uploadsFactory= */ null);

  @Test
  void nothing_is_committed_until_the_pause_expires() {
    pauseCommits();
    fixture.append(1);

    assertEquals(0, highWatermarkAfterMs(PAUSE_MS - 1));
    assertEquals(1, highWatermarkAfterMs(1));
  }

  @Test
  void a_repeated_request_does_not_extend_the_pause() {
    long deadline = fixture.inMs(PAUSE_MS);
    pauseCommits();
    fixture.advanceMs(1);

    pauseCommits();

    assertEquals(deadline, backups.nextDeadline());
  }

  @Test
  void ending_the_pause_resumes_commits_and_returns_the_leader_epochs() {
    fixture.append(1);
    pauseCommits();
    fixture.append(1);

    LogOffsets offsets = request(new BackupRequest.ResumeCommits(PARTITION, EPOCH));

    assertEquals(1, offsets.highWatermark());
    assertEquals(ByteBuffer.allocate(12).putInt(EPOCH).putLong(0).flip(), offsets.epochs());
    assertEquals(2, highWatermarkAfterMs(0));
  }

  private void pauseCommits() {
    request(new BackupRequest.PauseCommits(PARTITION, EPOCH, PAUSE_MS));
  }

  private LogOffsets request(BackupRequest request) {
    long token = fixture.receive(request).token();
    backups.handleRequest(token, request, fixture.step());
    return (LogOffsets) fixture.responseTo(token);
  }

  private long highWatermarkAfterMs(long millis) {
    fixture.advanceMs(millis);
    backups.handleTimePassed(fixture.now());
    fixture.leader.advanceHighWatermark(fixture.step());
    return fixture.leader.highWatermark();
  }
}
