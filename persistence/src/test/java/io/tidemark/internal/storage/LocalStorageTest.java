package io.tidemark.internal.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.StorageException;
import io.tidemark.internal.storage.commit.FlushPolicy;
import io.tidemark.internal.storage.commit.JournalWriter;
import io.tidemark.internal.storage.commit.JournalWriterPool;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.directory.StorageDirectory.StartCondition;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalStorageTest {
  @TempDir Path directory;

  private Config config() {
    return TestConfig.withJournal("each-commit", directory);
  }

  private static void add(ActorTestKit kit, long expected, String id, String journal, String text) {
    TestProbe<Long> probe = kit.createTestProbe();
    ActorRef<Counter.Command> counter =
        kit.spawn(Counter.create(id, "tidemark.journal." + journal));
    counter.tell(new Counter.Add(text, probe.ref()));
    assertEquals(expected, probe.receiveMessage());
    kit.stop(counter);
  }

  @Test
  void a_graceful_restart_keeps_events_and_directory_id_and_is_detected_as_a_clean_shutdown() {
    ActorTestKit kit = ActorTestKit.create(config());
    UUID id = LocalStorage.get(kit.system()).directory().directoryId();
    for (String journal : List.of("quorum", "each-commit", "os")) {
      add(kit, 1, "id-" + journal, journal, "one");
      add(kit, 2, "id-" + journal, journal, Counter.TAKE_SNAPSHOT);
    }
    kit.shutdownTestKit();

    ActorTestKit again = ActorTestKit.create(config());

    StorageDirectory opened = LocalStorage.get(again.system()).directory();
    assertEquals(id, opened.directoryId());
    assertEquals(StartCondition.CLEAN_SHUTDOWN, opened.startCondition());
    for (String journal : List.of("quorum", "each-commit", "os")) {
      add(again, 3, "id-" + journal, journal, "three");
    }
    again.shutdownTestKit();
  }

  @Test
  void a_second_actor_system_on_the_same_directory_is_rejected() {
    ActorTestKit first = ActorTestKit.create(config());
    ActorTestKit second = ActorTestKit.create(config());
    LocalStorage.get(first.system());

    StorageException rejection =
        assertThrows(StorageException.class, () -> LocalStorage.get(second.system()));

    assertTrue(rejection.getMessage().contains("in use"), rejection.getMessage());
    second.shutdownTestKit();
    add(first, 1, "a", "each-commit", "one");
    first.shutdownTestKit();
  }

  @Test
  void with_storage_off_an_applications_persistent_actor_stops_but_the_quorum_journal_works() {
    ActorTestKit kit =
        ActorTestKit.create(
            ConfigFactory.parseString("tidemark.broker.storage = off").withFallback(config()));

    kit.createTestProbe()
        .expectTerminated(kit.spawn(Counter.create("a", "tidemark.journal.each-commit")));

    add(kit, 1, "metadata", "quorum", "one");
    kit.shutdownTestKit();
  }

  @Test
  void an_empty_directory_setting_is_rejected_with_the_name_of_the_setting() {
    ActorTestKit kit =
        ActorTestKit.create(
            ConfigFactory.parseString("tidemark.storage.directory = \"\"").withFallback(config()));

    StorageException rejection =
        assertThrows(StorageException.class, () -> LocalStorage.get(kit.system()));

    assertTrue(
        rejection.getMessage().contains("tidemark.storage.directory"), rejection.getMessage());
    kit.shutdownTestKit();
  }

  @Test
  void a_setting_out_of_range_is_rejected_with_the_allowed_range() {
    Config wrong =
        ConfigFactory.parseString("tidemark.storage.max-open-files = 1").withFallback(config());

    StorageException rejection =
        assertThrows(StorageException.class, () -> LocalStorage.checkSettings(wrong));

    assertEquals(
        "tidemark.storage.max-open-files is 1; allowed: 2 to 1000000", rejection.getMessage());
  }

  @Test
  void an_actor_recovers_although_its_newest_snapshot_is_damaged() throws Exception {
    ActorTestKit kit = ActorTestKit.create(config());
    add(kit, 1, "a", "each-commit", Counter.TAKE_SNAPSHOT + " 1");
    add(kit, 2, "a", "each-commit", Counter.TAKE_SNAPSHOT + " 2");
    add(kit, 3, "a", "each-commit", "three");
    kit.shutdownTestKit();
    List<Path> snapshots;
    try (Stream<Path> files = Files.list(directory.resolve("snapshots/a"))) {
      snapshots = files.sorted().toList();
    }
    assertEquals(2, snapshots.size());
    SegmentLogFixture.damage(snapshots.get(1), Files.size(snapshots.get(1)) - 1);

    ActorTestKit again = ActorTestKit.create(config());

    add(again, 4, "a", "each-commit", "four");
    again.shutdownTestKit();
  }

  @Test
  void a_damaged_log_fails_the_recovery_of_only_its_own_persistence_id() throws Exception {
    ActorTestKit kit = ActorTestKit.create(config());
    for (int i = 1; i <= 3; i++) {
      add(kit, i, "a", "each-commit", "text");
      add(kit, i, "b", "each-commit", "text");
    }
    kit.shutdownTestKit();
    Path segment = SegmentLogFixture.segmentsIn(directory.resolve("journal/a")).get(0);
    SegmentLogFixture.damage(segment, SegmentLogFixture.entryPositions(segment).get(1) + 60);

    ActorTestKit again = ActorTestKit.create(config());
    ActorRef<Counter.Command> failing =
        again.spawn(Counter.create("a", "tidemark.journal.each-commit"));

    TestProbe<Void> probe = again.createTestProbe();
    probe.expectTerminated(failing);
    add(again, 4, "b", "each-commit", "text");
    again.shutdownTestKit();
  }

  @Test
  void partition_logs_share_the_application_journals_writer_pool_and_respect_its_overridden_size() {
    Config late =
        ConfigFactory.parseString("tidemark.journal.os.writers = 5").withFallback(config());
    ActorTestKit kit = ActorTestKit.create(late);
    TestProbe<Long> probe = kit.createTestProbe();

    kit.spawn(Counter.create("a", "tidemark.log-journal.os"))
        .tell(new Counter.Add("text", probe.ref()));

    assertEquals(1, probe.receiveMessage());
    JournalWriterPool writers =
        LocalStorage.get(kit.system()).writerPool("tidemark.journal.os", 1, FlushPolicy.OS);
    assertEquals(5, writers.writers().size());
    kit.shutdownTestKit();
  }

  /** If one plugin deleted a shared file, the other could lose writes in a power failure. */
  @Test
  void plugins_whose_ids_end_in_the_same_word_use_separate_write_ahead_files() {
    ActorTestKit kit = ActorTestKit.create(config());
    List<String> plugins = List.of("shop.journal", "billing.journal");
    for (String plugin : plugins) {
      JournalWriter writer =
          LocalStorage.get(kit.system())
              .writerPool(plugin, 1, FlushPolicy.EACH_COMMIT)
              .writerFor("any id");
      CountDownLatch submitted = new CountDownLatch(1);
      writer.execute(() -> submitted.await(1, TimeUnit.MINUTES));
      writer.write(List.of(SegmentLogFixture.encoded("one of " + plugin, 1, "text")));
      writer.write(List.of(SegmentLogFixture.encoded("other of " + plugin, 1, "text")));
      submitted.countDown();
    }

    kit.createTestProbe()
        .awaitAssert(
            () -> {
              try (Stream<Path> files =
                  Files.list(directory.resolve(StorageDirectory.WRITE_AHEAD))) {
                List<String> names = files.map(it -> it.getFileName().toString()).toList();
                for (String plugin : plugins) {
                  assertTrue(names.stream().anyMatch(it -> it.startsWith(plugin)), names::toString);
                }
              }
              return null;
            });
    kit.shutdownTestKit();
  }

  @Test
  void a_store_that_keeps_two_snapshots_drops_the_older_ones() throws Exception {
    Config keepsTwo =
        ConfigFactory.parseString("tidemark.snapshot-store.keep = 2").withFallback(config());
    ActorTestKit kit = ActorTestKit.create(keepsTwo);
    for (int i = 1; i <= 4; i++) {
      add(kit, i, "id", "each-commit", Counter.TAKE_SNAPSHOT);
    }

    kit.createTestProbe()
        .awaitAssert(
            () -> {
              List<Long> numbers =
                  LocalStorage.get(kit.system()).snapshots().list("id").stream()
                      .map(SnapshotFiles.Key::sequenceNr)
                      .toList();
              assertEquals(List.of(4L, 3L), numbers);
              return null;
            });
    kit.shutdownTestKit();
  }

  @Test
  void invalid_plugin_settings_are_reported_before_the_plugin_starts() {
    LocalStorage.checkSettings(config());
    for (String[] wrong :
        new String[][] {
          {"tidemark.journal.quorum.writers = 0", "tidemark.journal.quorum.writers is 0"},
          {"tidemark.journal.os.flush-policy = maybe", "tidemark.journal.os.flush-policy"},
          {"tidemark.journal.quorum.flush-policy = os", "Only each-commit is allowed"},
          {"tidemark.storage.max-open-files = x", "tidemark.storage.max-open-files is x"},
          {"tidemark.storage.segment.initial-size = 1B", "tidemark.storage.segment.initial-size"},
          {"tidemark.storage.write-buffers = much", "tidemark.storage.write-buffers is much"},
          {"tidemark.storage.queue.max-wait = []", "tidemark.storage.queue.max-wait is []"},
          {"tidemark.journal.os.writers = few", "tidemark.journal.os.writers is few"},
          {"tidemark.snapshot-store.keep = -1", "tidemark.snapshot-store.keep is -1; allowed: 0"},
          {"tidemark.log-snapshot-store.keep = 1", "log-snapshot-store.keep is 1; allowed: 2"},
          {
            "tidemark.storage.segmnt.max-size = 1MiB",
            "tidemark.storage.segmnt.max-size is not a setting; did you mean"
                + " tidemark.storage.segment.max-size?"
          },
          {"tidemark.storage.directory = \"\"", "tidemark.storage.directory is not set"}
        }) {
      Config config = ConfigFactory.parseString(wrong[0]).withFallback(config());

      StorageException rejection =
          assertThrows(StorageException.class, () -> LocalStorage.checkSettings(config));

      assertTrue(rejection.getMessage().contains(wrong[1]), rejection.getMessage());
    }
  }

  @Test
  void a_log_uses_the_shared_writer_only_if_it_was_marked_before_its_first_use() {
    ActorTestKit kit = ActorTestKit.create(config());
    LocalStorage storage = LocalStorage.get(kit.system());
    add(kit, 1, "a", "each-commit", "one");
    storage.shareGroupCommits("a");
    storage.shareGroupCommits("c");
    JournalWriterPool writers =
        storage.writerPool("tidemark.journal.each-commit", 2, FlushPolicy.EACH_COMMIT);
    assertEquals(writers.writerFor("a"), writers.writerFor("c"));

    whileBlocked(writers.sharedWriter(), () -> add(kit, 2, "a", "each-commit", "two"));
    whileBlocked(writers.writerFor("c"), () -> add(kit, 1, "c", "each-commit", "one"));
    kit.shutdownTestKit();
  }

  private static void whileBlocked(JournalWriter writer, Runnable action) {
    CompletableFuture<Void> release = new CompletableFuture<>();
    writer.execute(release::join);
    try {
      action.run();
    } finally {
      release.complete(null);
    }
  }
}
