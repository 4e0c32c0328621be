package io.tidemark.internal.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import io.tidemark.internal.record.encoding.NewerFormatException;
import io.tidemark.internal.storage.log.LogCheckpoint;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.internal.storage.snapshot.SnapshotFiles.Content;
import io.tidemark.internal.storage.snapshot.SnapshotFiles.Key;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Files as a later release may write them: with a higher version, and all else as it is. */
public class FileVersionTest {
  @TempDir Path directory;

  public static void raiseSegmentVersion(Path file) throws IOException {
    raiseVersion(file, /* crcAt= */ 60, /* covered= */ 60);
  }

  public static void raiseCheckpointVersion(Path file) throws IOException {
    raiseVersion(file, /* crcAt= */ 36, /* covered= */ 36);
  }

  public static void raiseSnapshotVersion(Path file) throws IOException {
    raiseVersion(file, /* crcAt= */ 36, /* covered= */ (int) Files.size(file));
  }

  /**
   * Sets the format version to 2, and recomputes the checksum of the first {@code covered} bytes.
   */
  private static void raiseVersion(Path file, int crcAt, int covered) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).putInt(4, 2);
    CRC32C crc = new CRC32C();
    crc.update(bytes.array(), 0, crcAt);
    if (covered > crcAt) {
      crc.update(bytes.array(), crcAt + 4, covered - crcAt - 4);
    }
    Files.write(file, bytes.putInt(crcAt, (int) crc.getValue()).array());
  }

  private static void assertReportedAsNewer(Executable reading) {
    Exception rejection = assertThrows(NewerFormatException.class, reading);

    assertTrue(rejection.getMessage().contains("version 2"), rejection.getMessage());
    assertTrue(rejection.getMessage().contains("It is not damaged"), rejection.getMessage());
  }

  @Test
  void a_segment_with_a_newer_format_version_is_reported_as_newer_and_not_as_damaged()
      throws IOException {
    SegmentLogFixture fixture = new SegmentLogFixture(directory);
    fixture.commit("a", 1, "one");
    raiseSegmentVersion(fixture.segments("a").get(0));

    fixture.restart();

    assertReportedAsNewer(() -> fixture.log("a").recover());
  }

  @Test
  void a_log_checkpoint_with_a_newer_format_version_is_reported_as_newer_and_not_as_damaged()
      throws IOException {
    new LogCheckpoint(
            /* deletedSequenceNr= */ 1,
            /* durableSequenceNr= */ 2,
            /* position= */ 3,
            /* salt= */ 4)
        .write(directory);
    raiseCheckpointVersion(directory.resolve(LogCheckpoint.FILE));

    assertReportedAsNewer(() -> LogCheckpoint.read("a", directory));
  }

  @Test
  void a_snapshot_with_a_newer_format_version_is_reported_as_newer_and_not_as_damaged()
      throws IOException {
    SnapshotFiles snapshots = new SnapshotFiles(directory);
    Key key = new Key(3, 4);
    snapshots.save("a", key, new Content(1, "m", new byte[] {5}), () -> {});
    Path file = snapshots.file("a", key);
    raiseSnapshotVersion(file);

    assertReportedAsNewer(() -> snapshots.load("a", key));
  }

  @Test
  void a_snapshot_with_a_newer_format_version_fails_the_recovery_although_an_older_snapshot_exists()
      throws IOException {
    String journal = "tidemark.journal.each-commit";
    ActorTestKit kit = ActorTestKit.create(TestConfig.withJournal("each-commit", directory));
    try {
      TestProbe<Long> probe = kit.createTestProbe();
      ActorRef<Counter.Command> counter = kit.spawn(Counter.create("a", journal));
      // The actor handles the last command only after it has stored both snapshots.
      for (String text : List.of(Counter.TAKE_SNAPSHOT, Counter.TAKE_SNAPSHOT, "last")) {
        counter.tell(new Counter.Add(text, probe.ref()));
        probe.receiveMessage();
      }
      kit.stop(counter);
      SnapshotFiles snapshots = LocalStorage.get(kit.system()).snapshots();
      List<Key> newestFirst = snapshots.list("a");
      assertEquals(2, newestFirst.size());

      raiseSnapshotVersion(snapshots.file("a", newestFirst.get(0)));

      probe.expectTerminated(kit.spawn(Counter.create("a", journal)));
      assertEquals(newestFirst, snapshots.list("a"));
    } finally {
      kit.shutdownTestKit();
    }
  }
}
