package io.tidemark.internal.log.actor;

import static io.tidemark.internal.log.TestBatch.records;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.CoordinatedShutdown;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.eventstream.EventStream;
import akka.actor.typed.javadsl.Adapter;
import akka.persistence.Persistence;
import akka.persistence.RecoveryPermitter;
import akka.persistence.SnapshotProtocol.LoadSnapshot;
import akka.persistence.SnapshotProtocol.LoadSnapshotResult;
import akka.persistence.SnapshotSelectionCriteria;
import akka.persistence.typed.PublishedEvent;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.log.CompactedRange;
import io.tidemark.internal.log.CompactionHistory;
import io.tidemark.internal.log.ErasureProgress;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.LeaderEpochStarted;
import io.tidemark.internal.log.LogEvent.LogRestarted;
import io.tidemark.internal.log.LogEvent.LogStartAdvanced;
import io.tidemark.internal.log.LogEvent.LogTruncated;
import io.tidemark.internal.log.LogFixtures;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.log.read.JournalEntrySource;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.log.SegmentLog;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A log as an actor, on the segment journal. */
class PartitionLogTest {
  private static final String JOURNAL = "tidemark.journal.os";
  private static final int SEGMENT_HEADER_BYTES = 64;
  private static final int ENTRY_HEADER_BYTES = 56;
  private static final String SNAPSHOTS = "tidemark.log-snapshot-store";

  @TempDir Path directory;

  private Config config() {
    return ConfigFactory.parseMap(
            Map.of(
                "tidemark.storage.directory",
                directory.toString(),
                "tidemark.storage.segment.max-size",
                "1 MiB",
                "akka.actor.testkit.typed.single-expect-default",
                "60 s",
                "akka.coordinated-shutdown.run-by-jvm-shutdown-hook",
                "off"))
        .withFallback(ConfigFactory.load());
  }

  private record Started(
      ActorRef<PartitionLog.Command> log, TestProbe<PartitionLog.Notice> owner, LogState state) {

    LogState persist(LogEvent event) {
      log.tell(new PartitionLog.Persist(event));
      PartitionLog.Persisted done = owner.expectMessageClass(PartitionLog.Persisted.class);

      return done.state();
    }
  }

  private static Started start(ActorTestKit kit) {
    TestProbe<PartitionLog.Notice> owner = kit.createTestProbe(PartitionLog.Notice.class);
    ActorRef<PartitionLog.Command> log =
        kit.spawn(PartitionLog.create("topic-0@1", JOURNAL, SNAPSHOTS, owner.getRef()));
    return new Started(log, owner, owner.expectMessageClass(PartitionLog.Recovered.class).state());
  }

  private interface Body<T> {
    T with(ActorTestKit kit) throws IOException;
  }

  private <T> T inSystem(Body<T> body) throws IOException {
    ActorTestKit kit = ActorTestKit.create("partition-log", config());
    try {
      return body.with(kit);
    } finally {
      kit.shutdownTestKit();
    }
  }

  @Test
  void a_new_log_is_empty() throws IOException {
    assertEquals(LogState.EMPTY, inSystem(kit -> start(kit).state()));
  }

  @Test
  @Tag("long")
  void logs_start_while_other_actors_hold_all_of_akkas_permits_to_recover() throws IOException {
    inSystem(
        kit -> {
          akka.actor.ActorRef permitter = Persistence.get(kit.system()).recoveryPermitter();
          akka.actor.ActorRef entity = Adapter.toClassic(kit.createTestProbe().getRef());
          for (int i = 0; i < 500; i++) {
            permitter.tell(RecoveryPermitter.RequestRecoveryPermit$.MODULE$, entity);
          }
          // More than the logs' own permits, so each must have returned its permit.
          for (int i = 0; i < 60; i++) {
            kit.stop(start(kit).log());
          }
          return null;
        });
  }

  @Test
  void a_log_recovers_while_the_application_fills_akkas_blocking_dispatcher() throws IOException {
    CompletableFuture<Void> end = new CompletableFuture<>();
    inSystem(
        kit -> {
          Started first = start(kit);
          LogState written = first.persist(new LeaderEpochStarted(1, 0));
          kit.stop(first.log());
          for (int i = 0; i < 100; i++) {
            kit.system().dispatchers().lookup(DispatcherSelector.blocking()).execute(end::join);
          }
          try {
            assertEquals(written, start(kit).state());
          } finally {
            end.complete(null);
          }
          return null;
        });
  }

  @Test
  void persisted_records_survive_a_restart() throws IOException {
    LogState written =
        inSystem(
            kit -> {
              Started log = start(kit);
              log.persist(new LeaderEpochStarted(1, 0));
              log.persist(
                  new BatchesAppended(
                      records(3).at(0).fromProducer(77, /* baseSequence= */ 0).inEpoch(1), 0));
              log.persist(
                  new BatchesAppended(
                      records(2).at(3).fromProducer(77, /* baseSequence= */ 3).inEpoch(1), 3));
              return log.persist(new LogTruncated(3));
            });

    assertEquals(3, written.endOffset());
    assertEquals(written, inSystem(kit -> start(kit).state()));
  }

  @Test
  @Tag("long")
  void
      a_compacted_log_deletes_its_replaced_events_and_survives_a_restart_during_the_next_compaction()
          throws IOException {
    ParsedBatches compacted = new ParsedBatches(records(3).at(0).inEpoch(1));
    CompactedRange range =
        new CompactedRange(
            /* startOffset= */ 0,
            /* endOffset= */ 3,
            /* highWatermark= */ 3,
            /* firstDirtyOffset= */ 2,
            /* tombstonesRemovedBelow= */ 1,
            new CompactedRange.Tombstones(/* belowOffset= */ 2, /* sinceMs= */ 77));
    LogState written =
        inSystem(
            kit -> {
              Started log = start(kit);
              log.persist(
                  new LogEvent.LogRestarted(
                      /* startOffset= */ 0,
                      /* cleanedHighWatermark= */ 3,
                      /* tombstonesRemovedBelow= */ 1));
              log.persist(new BatchesAppended(compacted, 3));
              log.persist(new LogEvent.CompactionStarted(false));
              log.persist(new LogEvent.CompactionStopped());
              log.persist(
                  new LogEvent.CompactionRecorded(
                      0,
                      new CompactionHistory.Scan(
                          /* startedAtMs= */ 7,
                          /* firstDirtyOffset= */ 2,
                          /* appendedBytes= */ 90,
                          /* dirtyBytes= */ 30,
                          /* scansSinceSweep= */ 1),
                      ErasureProgress.NONE.withErasedUntil(5)));
              log.persist(new LogEvent.CompactionStarted(true));
              LogState switched = log.persist(new LogEvent.BatchesCompacted(compacted, 5, range));
              SegmentLog files = LocalStorage.get(kit.system()).logs().log("topic-0@1");
              Awaitility.await()
                  .atMost(Duration.ofMinutes(1))
                  .until(() -> files.deletedSequenceNr() == switched.sequenceNr() - 1);
              log.persist(new LogEvent.CompactionStarted(false));
              return log.persist(new LogEvent.BatchesCompacted(compacted, 6, null));
            });

    assertEquals(range, written.compaction().range());
    assertEquals(written, inSystem(kit -> start(kit).state()));
  }

  @Test
  void persisted_records_are_not_published_to_the_event_stream() throws IOException {
    inSystem(
        kit -> {
          TestProbe<Object> listener = kit.createTestProbe();
          ActorRef<EventStream.Command> published = kit.system().eventStream();
          published.tell(
              new EventStream.Subscribe<>(PublishedEvent.class, listener.getRef().narrow()));
          published.tell(new EventStream.Subscribe<>(String.class, listener.getRef().narrow()));

          start(kit).persist(new BatchesAppended(records(3).at(0).inEpoch(0), 0));

          published.tell(new EventStream.Publish<>("behind it"));
          assertEquals("behind it", listener.receiveMessage());
          return null;
        });
  }

  @Test
  void a_log_that_was_stopped_is_recovered_in_the_same_system() throws IOException {
    inSystem(
        kit -> {
          Started log = start(kit);
          LogState written = log.persist(new BatchesAppended(records(3).at(0).inEpoch(0), 0));
          log.log().tell(new PartitionLog.Stop());
          log.owner().expectTerminated(log.log());

          assertEquals(written, start(kit).state());
          return null;
        });
  }

  @Test
  @Tag("long")
  void a_log_takes_a_snapshot_after_the_snapshot_interval_and_recovers_the_same_state()
      throws IOException {
    int batchBytes = 1 << 20;
    LogState written =
        inSystem(
            kit -> {
              Started log = start(kit);
              LogState state = log.state();
              while (state.appendedBytes() < PartitionLog.SNAPSHOT_INTERVAL_BYTES + batchBytes) {
                state =
                    log.persist(
                        new BatchesAppended(
                            LogFixtures.largeBatch(0, state.endOffset(), batchBytes), 0));
              }
              log.owner()
                  .awaitAssert(
                      () -> {
                        assertTrue(hasSnapshot());
                        return null;
                      });
              return state;
            });

    assertEquals(written, inSystem(kit -> start(kit).state()));
  }

  private static LogState persistBatches(Started log, int count) {
    LogState state = log.state();
    for (int i = 0; i < count; i++) {
      state = log.persist(new BatchesAppended(records(3).at(state.endOffset()).inEpoch(0), 0));
    }
    return state;
  }

  @Test
  void after_a_graceful_stop_the_newest_snapshot_covers_the_last_event() throws IOException {
    LogState written = inSystem(kit -> persistBatches(start(kit), 5));

    String newest = snapshots().get(snapshots().size() - 1).getFileName().toString();
    assertTrue(
        newest.startsWith(String.format(Locale.ROOT, "%019d-", written.sequenceNr())), newest);
    assertEquals(written, inSystem(kit -> start(kit).state()));
  }

  /** Akka would put all events into the actor's mailbox at once, whatever memory that takes. */
  @Test
  @Tag("long")
  void
      without_a_snapshot_file_the_snapshot_store_replays_all_events_and_returns_the_resulting_state()
          throws IOException {
    LogState written = inSystem(kit -> persistBatches(start(kit), 5));
    deleteSnapshots();

    LoadSnapshotResult loaded =
        inSystem(
            kit -> {
              TestProbe<Object> responses = kit.createTestProbe();
              Persistence.get(kit.system().classicSystem())
                  .snapshotStoreFor(SNAPSHOTS, ConfigFactory.empty())
                  .tell(
                      new LoadSnapshot(
                          "topic-0@1", SnapshotSelectionCriteria.latest(), Long.MAX_VALUE),
                      Adapter.toClassic(responses.getRef()));
              return responses.expectMessageClass(LoadSnapshotResult.class);
            });

    assertEquals(written, loaded.snapshot().get().snapshot());
    assertEquals(5, loaded.snapshot().get().metadata().sequenceNr());
  }

  @Test
  @Tag("long")
  void a_log_with_all_its_events_recovers_without_its_damaged_snapshots_and_deletes_them()
      throws IOException {
    LogState written = inSystem(kit -> persistBatches(start(kit), 5));
    List<Path> damaged = snapshots();
    for (Path snapshot : damaged) {
      Files.write(snapshot, new byte[] {1});
    }

    assertEquals(written, inSystem(kit -> start(kit).state()));
    assertThat(snapshots()).doesNotContainAnyElementsOf(damaged);
  }

  private static LogState appendUntil(Started log, LogState from, long bytes) {
    LogState state = from;
    while (state.appendedBytes() < bytes) {
      ByteBuffer batch = LogFixtures.largeBatch(0, state.endOffset(), 256 << 10);
      state = log.persist(new BatchesAppended(batch, state.endOffset()));
    }
    return state;
  }

  private long journalBytes() {
    try (Stream<Path> files = Files.walk(directory.resolve("journal"))) {
      return files.map(Path::toFile).filter(File::isFile).mapToLong(File::length).sum();
    } catch (IOException | UncheckedIOException e) {
      return Long.MAX_VALUE;
    }
  }

  private void awaitJournalBelow(Started log, long bytes) {
    log.owner()
        .awaitAssert(
            () -> {
              assertThat(journalBytes())
                  .as(() -> "journal of " + journalBytes() + " bytes")
                  .isLessThan(bytes);
              return null;
            });
  }

  @Test
  @Tag("long")
  void advancing_the_log_start_frees_disk_space_and_the_remaining_records_survive_a_restart()
      throws IOException {
    LogState written =
        inSystem(
            kit -> {
              Started log = start(kit);
              LogState full = appendUntil(log, log.state(), 16 << 20);
              assertThat(journalBytes()).isGreaterThanOrEqualTo(16 << 20);
              log.persist(new LogStartAdvanced(full.endOffset() - 1));
              awaitJournalBelow(log, 6 << 20);
              LogState state = log.persist(new BatchesAppended(records(3).at(64).inEpoch(0), 64));
              assertEquals(List.of(63L, 64L), batchesFrom(kit, state, 63));
              return state;
            });

    LogState recovered = inSystem(kit -> start(kit).state());
    assertEquals(written, recovered);
    assertEquals(List.of(63L, 64L), inSystem(kit -> batchesFrom(kit, recovered, 63)));
  }

  @Test
  @Tag("long")
  void a_log_reset_to_a_higher_offset_frees_its_disk_space_and_accepts_new_writes()
      throws IOException {
    LogState written =
        inSystem(
            kit -> {
              Started log = start(kit);
              appendUntil(log, log.state(), 16 << 20);
              log.persist(new LogRestarted(1_000));
              awaitJournalBelow(log, 6 << 20);
              return log.persist(new BatchesAppended(records(3).at(1_000).inEpoch(0), 1_000));
            });

    assertEquals(written, inSystem(kit -> start(kit).state()));
  }

  @Test
  void a_log_with_a_damaged_newest_snapshot_recovers_fully_from_the_older_one() throws IOException {
    LogState written =
        inSystem(
            kit -> {
              Started log = start(kit);
              LogState full = appendUntil(log, log.state(), 16 << 20);
              LogState advanced = log.persist(new LogStartAdvanced(full.endOffset() - 1));
              awaitJournalBelow(log, 6 << 20);
              return log.persist(
                  new BatchesAppended(records(3).at(64).inEpoch(0), advanced.endOffset()));
            });
    Path newest = snapshots().get(snapshots().size() - 1);
    Files.write(newest, new byte[] {1});

    assertEquals(written, inSystem(kit -> start(kit).state()));
  }

  @Test
  @Tag("long")
  void a_log_with_deleted_events_and_no_snapshot_stops_instead_of_recovering_with_a_gap()
      throws IOException {
    inSystem(
        kit -> {
          Started log = start(kit);
          LogState full = appendUntil(log, log.state(), 16 << 20);
          log.persist(new LogStartAdvanced(full.endOffset() - 1));
          awaitJournalBelow(log, 6 << 20);
          return null;
        });
    deleteSnapshots();

    inSystem(
        kit -> {
          TestProbe<PartitionLog.Notice> owner = kit.createTestProbe(PartitionLog.Notice.class);
          ActorRef<PartitionLog.Command> log =
              kit.spawn(PartitionLog.create("topic-0@1", JOURNAL, SNAPSHOTS, owner.getRef()));
          owner.expectTerminated(log);
          owner.expectNoMessage(Duration.ZERO);
          return null;
        });
  }

  @Test
  void s39_damage_in_flushed_data_is_detected_and_not_served() throws IOException {
    LogState written =
        inSystem(
            kit -> {
              Started log = start(kit);
              log.persist(new BatchesAppended(records(3).at(0).inEpoch(0), 0));
              return log.persist(new BatchesAppended(records(3).at(3).inEpoch(0), 3));
            });
    damageFirstBatch();
    // With a snapshot of the log's end the recovery would not read that far.
    deleteSnapshots();

    inSystem(
        kit -> {
          assertThrows(IOException.class, () -> batchesFrom(kit, written, 0));
          TestProbe<PartitionLog.Notice> owner = kit.createTestProbe(PartitionLog.Notice.class);
          ActorRef<PartitionLog.Command> log =
              kit.spawn(PartitionLog.create("topic-0@1", JOURNAL, SNAPSHOTS, owner.getRef()));
          owner.expectTerminated(log);
          return null;
        });
  }

  private void damageFirstBatch() throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("journal"))) {
      Path segment =
          files.filter(file -> file.toString().endsWith(".seg")).sorted().findFirst().orElseThrow();
      byte[] bytes = Files.readAllBytes(segment);
      bytes[SEGMENT_HEADER_BYTES + ENTRY_HEADER_BYTES + 100] ^= 1;
      Files.write(segment, bytes);
    }
  }

  private void deleteSnapshots() throws IOException {
    for (Path snapshot : snapshots()) {
      Files.delete(snapshot);
    }
  }

  private List<Path> snapshots() throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("snapshots"))) {
      return files.filter(file -> file.toString().endsWith(".snap")).sorted().toList();
    }
  }

  private static List<Long> batchesFrom(ActorTestKit kit, LogState state, long from)
      throws IOException {
    JournalEntrySource disk =
        (id, first, visitor) ->
            LocalStorage.get(kit.system()).eventReader().read(id, first, visitor::visit);
    ByteBuffer found =
        new BatchReader(disk, "topic-0@1").read(state, from, state.endOffset(), 1 << 20);
    return RecordBatches.parse(found).stream().map(RecordBatch::baseOffset).toList();
  }

  @Test
  void a_deleted_log_is_removed_from_disk_and_restarts_empty() throws IOException {
    LogState erased =
        inSystem(
            kit -> {
              Started log = start(kit);
              log.persist(
                  new BatchesAppended(
                      records(3).at(0).fromProducer(77, /* baseSequence= */ 0).inEpoch(3), 3));
              log.log().tell(new PartitionLog.Stop());
              log.owner().expectTerminated(log.log());
              assertDoesNotThrow(() -> LocalStorage.get(kit.system()).deleteLog("topic-0@1"));
              return start(kit).state();
            });
    assertEquals(0, erased.endOffset());
    assertEquals(-1, erased.lastEpoch());
    assertFalse(hasSegment());

    LogState written =
        inSystem(
            kit -> {
              Started log = start(kit);
              assertEquals(erased, log.state());
              return log.persist(new BatchesAppended(records(2).at(0).inEpoch(5), 0));
            });

    assertEquals(2, written.endOffset());
    assertEquals(written, inSystem(kit -> start(kit).state()));
  }

  private boolean hasSegment() throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.anyMatch(file -> file.toString().endsWith(".seg"));
    }
  }

  private boolean hasSnapshot() {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.anyMatch(
          file -> file.toString().contains("snapshot") && Files.isRegularFile(file));
    } catch (IOException e) {
      return false;
    }
  }

  @Test
  void a_graceful_shutdown_takes_a_snapshot_so_that_the_next_start_replays_nothing()
      throws IOException {
    LogState written =
        inSystem(
            kit -> {
              Started log = start(kit);
              LogState state = log.state();
              while (state.appendedBytes() < 256 << 10) {
                state =
                    log.persist(
                        new BatchesAppended(records(1_000).at(state.endOffset()).inEpoch(0), 0));
              }
              CoordinatedShutdown.get(kit.system())
                  .runAll(CoordinatedShutdown.unknownReason())
                  .toCompletableFuture()
                  .join();
              return state;
            });

    inSystem(
        kit -> {
          var snapshots = LocalStorage.get(kit.system()).snapshots().list("topic-0@1");
          assertEquals(
              List.of(written.sequenceNr()),
              snapshots.stream().map(it -> it.sequenceNr()).toList());
          assertEquals(written, start(kit).state());
          return null;
        });
  }
}
