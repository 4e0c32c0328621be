package io.tidemark.internal.replica.leader;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.protocol.replica.BackupResponse;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** A backup's pause of the high watermark ends on request, or by itself if the controller fails. */
class HighWatermarkPauseTest {
  private static final long PAUSE_MS = 1_000;

  private final LeaderFixture fixture = new LeaderFixture();
  private final HighWatermarkPause pause = new HighWatermarkPause(fixture.leader, fixture.writer);

  private long highWatermarkAfterMs(long millis) {
    fixture.advanceMs(millis);
    pause.handleTimePassed(fixture.now());
    fixture.leader.advanceHighWatermark(fixture.step());
    return fixture.leader.highWatermark();
  }

  @Test
  void nothing_is_committed_until_the_pause_expires() {
    pause.start(PAUSE_MS, fixture.now());
    fixture.append(1);

    assertEquals(0, highWatermarkAfterMs(PAUSE_MS - 1));
    assertEquals(1, highWatermarkAfterMs(1));
  }

  @Test
  void a_repeated_request_does_not_extend_the_pause() {
    long deadline = fixture.inMs(PAUSE_MS);
    pause.start(PAUSE_MS, fixture.now());

    pause.start(PAUSE_MS, fixture.inMs(1));

    assertEquals(deadline, pause.nextDeadline());
  }

  @Test
  void ending_the_pause_resumes_commits_and_returns_the_leader_epochs() {
    fixture.append(1);
    pause.start(PAUSE_MS, fixture.now());
    fixture.append(1);
    var offsets =
        new BackupResponse.LogOffsets(
            /* startOffset= */ 0,
            /* stableOffset= */ 1,
            /* highWatermark= */ 1,
            /* endOffset= */ 2,
            /* sealed= */ false,
            ByteBuffer.allocate(0));

    ByteBuffer epochs = pause.end(offsets).epochs();

    assertEquals(ByteBuffer.allocate(12).putInt(LeaderFixture.EPOCH).putLong(0).flip(), epochs);
    assertEquals(2, highWatermarkAfterMs(0));
  }
}
