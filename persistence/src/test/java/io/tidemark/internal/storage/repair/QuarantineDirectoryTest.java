package io.tidemark.internal.storage.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.storage.log.DamagedLogException;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class QuarantineDirectoryTest {
  @TempDir Path directory;
  @TempDir Path other;
  private SegmentLogFixture fixture;
  private QuarantineDirectory quarantine;

  @BeforeEach
  void damagedLog() throws IOException {
    fixture = new SegmentLogFixture(directory);
    quarantine = new QuarantineDirectory(other.resolve("aside"), other.resolve("snapshots"));
    for (int i = 1; i <= 3; i++) {
      fixture.commit("a", i, "old");
      fixture.commit("b", i, "entry");
    }
    Path segment = fixture.segments("a").get(0);
    SegmentLogFixture.damage(segment, SegmentLogFixture.entryPositions(segment).get(1) + 60);
    fixture.restart();
    assertThrows(DamagedLogException.class, () -> fixture.log("a").recover());
  }

  @Test
  void a_quarantined_log_restarts_empty_and_its_old_files_are_preserved() throws IOException {
    quarantine.quarantine(fixture.log("a"));

    assertEquals(0, fixture.log("a").recover());
    fixture.commit("a", 1, "new");
    fixture.restart();
    assertEquals(1, fixture.log("a").recover());
    assertEquals(List.of("1=new"), fixture.read("a", 1));
    assertEquals(3, fixture.log("b").recover());
    assertTrue(Files.exists(other.resolve("aside").resolve("a").resolve("journal")));

    quarantine.quarantine(fixture.log("a"));
    assertEquals(2, quarantine.listCopies("a").size());
    quarantine.keepForOperator("a");
    assertEquals(List.of(), quarantine.listCopies("a"));
    assertEquals(1, other.resolve("kept").toFile().list().length);
  }

  @Test
  void a_write_that_continues_the_old_sequence_numbers_is_rejected() throws IOException {
    quarantine.quarantine(fixture.log("a"));

    assertThrows(IOException.class, () -> fixture.commit("a", 4, "late"));
    assertEquals(0, fixture.log("a").recover());
  }

  @Test
  void no_handle_of_a_quarantined_log_stays_open() throws IOException {
    assertThat(fixture.logs().fileHandles().size()).isGreaterThan(0);

    quarantine.quarantine(fixture.log("a"));

    assertEquals(0, fixture.logs().fileHandles().size());
  }
}
