package io.tidemark.internal.storage.log;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests work that is still in progress when a damaged log is moved to the quarantine. */
class SegmentLogResetTest {
  @TempDir Path directory;
  private SegmentLogFixture fixture;
  private SegmentLog log;

  @BeforeEach
  void createLog() throws IOException {
    fixture = new SegmentLogFixture(directory.resolve("journal"));
    fixture.commit("a", 1, "one");
    log = fixture.log("a");
  }

  @Test
  void a_background_deletion_ends_normally_when_its_log_is_quarantined() throws IOException {
    log.deleteTo(1);

    quarantine();

    assertFalse(log.removeDeletedSegment());
  }

  @Test
  void a_write_interrupted_by_a_quarantine_is_rejected_without_failing_the_new_log()
      throws IOException {
    fixture.write("a", 2, "two");

    quarantine();

    assertThrows(WriteRejectedException.class, log::flushDirectoryEntries);
    assertFalse(log.hasFailed());
  }

  @Test
  void a_repair_cannot_seal_the_last_segment_of_a_quarantined_log() throws IOException {
    quarantine();

    assertThrows(IOException.class, log::sealLastSegment);
  }

  private void quarantine() throws IOException {
    log.resetToEmpty(() -> Files.move(log.folder(), directory.resolve("quarantined")));
  }
}
