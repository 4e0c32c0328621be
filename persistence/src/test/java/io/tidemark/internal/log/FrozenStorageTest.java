package io.tidemark.internal.log;

import static io.tidemark.internal.log.TestBatch.records;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.log.actor.PartitionLog;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.storage.LocalStorage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A storage directory of the first version, which all later ones read. Its log has the quorum's
 * events, and batches that were appended, truncated and deleted.
 */
class FrozenStorageTest {
  private static final Path FILE = Path.of("src/test/resources/formats/version-1.zip");
  private static final List<Voter> VOTERS = List.of(new Voter(1, new UUID(2, 3), "host:1"));

  @TempDir Path directory;

  private interface Body<T> {
    T with(
        ActorTestKit kit, ActorRef<PartitionLog.Command> log, TestProbe<PartitionLog.Notice> owner)
        throws IOException;
  }

  private static <T> T inSystem(Path directory, Body<T> body) throws IOException {
    Map<String, String> settings =
        Map.of(
            "tidemark.storage.directory",
            directory.toString(),
            "tidemark.storage.segment.initial-size",
            "4 KiB");
    ActorTestKit kit =
        ActorTestKit.create(ConfigFactory.parseMap(settings).withFallback(ConfigFactory.load()));
    try {
      TestProbe<PartitionLog.Notice> owner = kit.createTestProbe(PartitionLog.Notice.class);
      ActorRef<PartitionLog.Command> log =
          kit.spawn(
              PartitionLog.create(
                  "topic-0@1", "tidemark.journal.os", "tidemark.log-snapshot-store", owner.ref()));
      return body.with(kit, log, owner);
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    List<Path> all;
    try (Stream<Path> files = Files.walk(from)) {
      all = files.filter(file -> !file.equals(from)).toList();
    }
    for (Path file : all) {
      Files.copy(file, to.resolve(from.relativize(file).toString()));
    }
  }

  private LogState recovered() throws IOException {
    return inSystem(
        directory,
        (kit, log, owner) -> {
          LogState state =
              owner
                  .expectMessageClass(PartitionLog.Recovered.class, Duration.ofSeconds(60))
                  .state();
          JournalEntrySource disk =
              (id, first, visitor) ->
                  LocalStorage.get(kit.system()).eventReader().read(id, first, visitor::visit);
          ByteBuffer records = new BatchReader(disk, "topic-0@1").read(state, 7, 12, 1 << 20);
          assertEquals(
              List.of(5L, 8L),
              RecordBatches.parse(records).stream().map(RecordBatch::baseOffset).toList());
          return state;
        });
  }

  @Test
  void a_version_1_directory_recovers_the_same_state_with_and_without_its_snapshots()
      throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(FILE)) {
      copy(zip.getPath("/"), directory);
    }

    LogState bySnapshot = recovered();
    try (Stream<Path> snapshots = Files.walk(directory.resolve("snapshots"))) {
      for (Path snapshot : snapshots.filter(Files::isRegularFile).toList()) {
        Files.delete(snapshot);
      }
    }
    LogState byEvents = recovered();

    assertEquals(7, bySnapshot.startOffset());
    assertEquals(12, bySnapshot.endOffset());
    assertEquals(
        "[Entry[epoch=2, startOffset=7], Entry[epoch=3, startOffset=8]]",
        bySnapshot.epochs().toString());
    assertEquals(VOTERS, bySnapshot.voters());
    assertEquals(9, bySnapshot.vote().epoch());
    assertEquals(6, bySnapshot.snapshot().endOffset());
    assertEquals(bySnapshot, byEvents);
  }
}
