package io.tidemark.internal.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.actor.PartitionLog;
import io.tidemark.internal.log.actor.PartitionLog.Notice;
import io.tidemark.internal.log.actor.PartitionLog.Persisted;
import io.tidemark.internal.log.actor.PartitionLog.Recovered;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.files.TinyDisk;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica's log on a disk that takes no snapshots, or nothing at all. */
class FullDiskLogTest {
  private static final String JOURNAL = "tidemark.log-journal.each-commit";
  private static final String SNAPSHOTS = "tidemark.log-snapshot-store";
  private static final String ID = "topic-0@1";
  private static final int BATCH_BYTES = 256 << 10;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  @TempDir Path parent;
  private Path directory;
  private ActorTestKit kit;
  private TestProbe<Notice> owner;
  private ActorRef<PartitionLog.Command> log;
  private LogState state;

  private void start(Path data) {
    directory = data;
    kit =
        ActorTestKit.create(
            "full-disk",
            ConfigFactory.parseMap(
                    Map.of(
                        "tidemark.storage.directory", data.toString(),
                        "tidemark.storage.segment.max-size", "1 MiB",
                        "tidemark.storage.write-ahead-size", "1 MiB",
                        "akka.coordinated-shutdown.run-by-jvm-shutdown-hook", "off"))
                .withFallback(ConfigFactory.load()));
    owner = kit.createTestProbe(Notice.class);
    log = kit.spawn(PartitionLog.create(ID, JOURNAL, SNAPSHOTS, owner.getRef()));
    state = owner.expectMessageClass(Recovered.class, TIMEOUT).state();
  }

  @AfterEach
  void stop() {
    if (kit != null) {
      kit.shutdownTestKit();
    }
  }

  private void persist(LogEvent event) {
    log.tell(new PartitionLog.Persist(event));
    state = owner.expectMessageClass(Persisted.class, TIMEOUT).state();
  }

  private void append(int batches) {
    for (int i = 0; i < batches; i++) {
      long offset = state.endOffset();
      persist(new BatchesAppended(LogFixtures.largeBatch(0, offset, BATCH_BYTES), offset));
    }
  }

  private interface Check {
    boolean holds() throws IOException;
  }

  private void await(Check check) {
    owner.awaitAssert(
        TIMEOUT,
        () -> {
          try {
            assertTrue(check.holds());
          } catch (IOException | UncheckedIOException e) {
            throw new AssertionError(e);
          }
          return null;
        });
  }

  private long bytesOfSegments() throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("journal"))) {
      return files.filter(it -> it.toString().endsWith(".seg")).mapToLong(this::size).sum();
    }
  }

  private boolean hasSnapshotRetryFailed() {
    return BackgroundFailures.get(kit.system()).current().stream()
        .anyMatch(failure -> failure.work().equals("Storing snapshots"));
  }

  private long size(Path file) {
    try {
      return Files.size(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<Long> offsets() throws IOException {
    JournalEntrySource disk =
        (id, first, visitor) ->
            LocalStorage.get(kit.system()).eventReader().read(id, first, visitor::visit);
    ByteBuffer found =
        new BatchReader(disk, ID).read(state, state.startOffset(), state.endOffset(), 1 << 30);
    return RecordBatches.parse(found).stream().map(RecordBatch::baseOffset).toList();
  }

  @Test
  @Tag("long")
  void a_completely_full_disk_is_freed_by_deleting_records_and_the_log_continues()
      throws Exception {
    try (TinyDisk disk = new TinyDisk(parent, 64)) {
      Path reserve = disk.root().resolve("data/reserve");
      start(disk.root().resolve("data"));
      append(64);
      await(() -> Files.size(reserve) == 4 << 20);
      disk.fill();
      await(
          () -> !Files.exists(reserve) && LocalStorage.get(kit.system()).diskFullMessage() != null);

      persist(new LogStartAdvanced(60));

      await(() -> bytesOfSegments() < 4 << 20);
      await(() -> LocalStorage.get(kit.system()).diskFullMessage() == null);
      append(8);
      await(() -> Files.size(reserve) == 4 << 20);

      disk.fill();
      LogState before = state;
      kit.shutdownTestKit();
      start(directory);

      assertEquals(before, state);
      assertEquals(LongStream.range(60, 72).boxed().toList(), offsets());
      persist(new LogStartAdvanced(70));
      stop();
    }
  }

  /** Makes every snapshot fail, by replacing the snapshots' folder with a file. */
  private void makeSnapshotsFail() throws IOException {
    Path folder = directory.resolve("snapshots");
    try (Stream<Path> all = Files.exists(folder) ? Files.walk(folder) : Stream.<Path>empty()) {
      for (Path each : all.sorted((one, other) -> other.compareTo(one)).toList()) {
        Files.delete(each);
      }
    }
    Files.writeString(folder, "no room");
  }

  @Test
  @Tag("long")
  void segments_below_the_log_start_are_deleted_only_once_snapshots_can_be_written_again()
      throws IOException {
    start(parent.resolve("data"));
    append(40);
    makeSnapshotsFail();
    persist(new LogStartAdvanced(38));
    await(this::hasSnapshotRetryFailed);
    owner.expectNoMessage(Duration.ZERO);
    assertThat(bytesOfSegments()).isGreaterThan(9 << 20);

    Files.delete(directory.resolve("snapshots"));

    await(() -> bytesOfSegments() < 4 << 20);
  }

  @Test
  void deleting_a_stopped_log_removes_all_its_segments() throws IOException {
    start(parent.resolve("data"));
    append(4);
    log.tell(new PartitionLog.Stop());
    owner.expectTerminated(log, TIMEOUT);
    LocalStorage storage = LocalStorage.get(kit.system());

    storage.deleteLog(storage.persistenceIds().get(0));

    await(() -> directory.toFile().list((in, name) -> name.endsWith(".deleted")).length == 0);
    assertThat(bytesOfSegments()).isLessThanOrEqualTo(0);
  }

  @Test
  @Tag("long")
  void a_stopped_log_can_be_deleted_while_the_full_disk_rejects_writes_and_its_space_is_freed()
      throws IOException {
    try (TinyDisk disk = new TinyDisk(parent, 64)) {
      Path reserve = disk.root().resolve("data/reserve");
      start(disk.root().resolve("data"));
      LocalStorage storage = LocalStorage.get(kit.system());
      append(64);
      log.tell(new PartitionLog.Stop());
      owner.expectTerminated(log, TIMEOUT);
      await(() -> Files.size(reserve) == 4 << 20);
      disk.fill();
      await(() -> !Files.exists(reserve) && storage.diskFullMessage() != null);

      storage.deleteLog(ID);

      assertEquals(0, bytesOfSegments());
      await(() -> storage.diskFullMessage() == null);
      stop();
    }
  }
}
