package io.tidemark.journal;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.journal.files.TinyDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A persistent actor whose disk is full: a small file system of its own where one may be mounted,
 * otherwise a next segment that cannot be made.
 */
class FullDiskTest {
  @TempDir Path parent;

  @Test
  void the_actor_stops_on_a_full_disk_and_continues_when_space_is_free() throws Exception {
    try (TinyDisk disk = new TinyDisk(parent, 1)) {
      fillAndResume(disk);
    }
  }

  private static void fillAndResume(TinyDisk disk) throws IOException {
    Path folder = disk.root().resolve("data/journal/a");
    ActorTestKit kit =
        ActorTestKit.create(
            ConfigFactory.parseString("tidemark.storage.segment.initial-size = 8 KiB")
                .withFallback(TestConfig.withJournal("each-commit", disk.root().resolve("data"))));
    try {
      TestProbe<Long> probe = kit.createTestProbe();
      ActorRef<Counter.Command> counter = counter(kit);
      counter.tell(new Counter.Add("first", probe.ref()));
      assertEquals(1, probe.receiveMessage());
      if (disk.isMounted()) {
        disk.fill();
      } else {
        // No next segment can be made.
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("r-x------"));
      }

      long acknowledged = 1;
      while (tryAdd(kit, counter)) {
        acknowledged++;
        assertTrue(acknowledged < 1_000, "the disk is never full");
      }
      kit.createTestProbe().expectTerminated(counter, Duration.ofSeconds(10));

      if (disk.isMounted()) {
        // The node looks at its disk only a few times a second, and rejects writes until then.
        Storage storage = Storage.get(kit.system());
        probe.awaitAssert(() -> requireNonNull(storage.diskFull()));
        disk.empty();
        probe.awaitAssert(
            () -> {
              assertNull(storage.diskFull());
              return null;
            });
      } else {
        Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
      }
      ActorRef<Counter.Command> again = counter(kit);
      TestProbe<Long> after = kit.createTestProbe();
      again.tell(new Counter.Add("x".repeat(6_000), after.ref()));
      long found = after.receiveMessage();
      // The write that failed may have been whole.
      assertTrue(found == acknowledged + 1 || found == acknowledged + 2, found + " events");
    } finally {
      kit.shutdownTestKit();
    }
  }

  private static ActorRef<Counter.Command> counter(ActorTestKit kit) {
    return kit.spawn(Counter.create("a", "tidemark.journal.each-commit"));
  }

  /** False when the actor has stopped instead of answering. */
  private static boolean tryAdd(ActorTestKit kit, ActorRef<Counter.Command> counter) {
    TestProbe<Long> probe = kit.createTestProbe();
    counter.tell(new Counter.Add("x".repeat(6_000), probe.ref()));
    for (int i = 0; i < 300; i++) {
      try {
        probe.receiveMessage(Duration.ofMillis(50));
        return true;
      } catch (AssertionError noAnswer) {
        if (hasStopped(kit, counter)) {
          return false;
        }
      }
    }
    throw new AssertionError("neither an answer nor an end");
  }

  private static boolean hasStopped(ActorTestKit kit, ActorRef<Counter.Command> counter) {
    try {
      kit.createTestProbe().expectTerminated(counter, Duration.ofMillis(50));
      return true;
    } catch (AssertionError alive) {
      return false;
    }
  }
}
