package io.tidemark.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.storage.files.TinyDisk;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A persistent actor stops when its journal cannot write, and recovers when it can again. */
class FullDiskTest {
  @TempDir Path parent;
  private ActorTestKit kit;

  @AfterEach
  void stopActorSystem() {
    if (kit != null) {
      kit.shutdownTestKit();
    }
  }

  @Test
  @Tag("long")
  void the_actor_stops_on_a_full_disk_and_continues_when_space_is_free() throws IOException {
    try (TinyDisk disk = new TinyDisk(parent, 1)) {
      ActorRef<Counter.Command> counter = startWithOneEvent(disk.root());
      disk.fill();
      long acknowledged = addUntilStopped(counter);

      // The node looks at its disk only a few times a second, and rejects writes until then.
      LocalStorage storage = LocalStorage.get(kit.system());
      await().until(() -> storage.diskFullMessage() != null);
      disk.empty();
      await().until(() -> storage.diskFullMessage() == null);

      assertContinuesAfter(acknowledged);
      stopActorSystem();
    }
  }

  @Test
  void the_actor_stops_when_no_segment_can_be_created_and_continues_afterwards() {
    ActorRef<Counter.Command> counter = startWithOneEvent(parent);
    File folder = parent.resolve("data/journal/a").toFile();
    long acknowledged;
    try {
      assumeTrue(
          folder.setWritable(false) && !Files.isWritable(folder.toPath()),
          "This test needs a read-only folder, but root can write to every folder. CI runs it as an"
              + " ordinary user.");
      acknowledged = addUntilStopped(counter);
    } finally {
      folder.setWritable(true);
    }

    assertContinuesAfter(acknowledged);
  }

  private ActorRef<Counter.Command> startWithOneEvent(Path disk) {
    kit =
        ActorTestKit.create(
            ConfigFactory.parseString("tidemark.storage.segment.initial-size = 8 KiB")
                .withFallback(TestConfig.withJournal("each-commit", disk.resolve("data"))));
    TestProbe<Long> probe = kit.createTestProbe();
    ActorRef<Counter.Command> counter = counter(kit);
    counter.tell(new Counter.Add("first", probe.ref()));
    assertEquals(1, probe.receiveMessage());
    return counter;
  }

  /** Returns the number of acknowledged events, including the first one. */
  private long addUntilStopped(ActorRef<Counter.Command> counter) {
    long acknowledged = 1;
    while (tryAdd(kit, counter)) {
      acknowledged++;
      assertThat(acknowledged).as("the disk is never full").isLessThan(1_000);
    }
    return acknowledged;
  }

  private void assertContinuesAfter(long acknowledged) {
    TestProbe<Long> probe = kit.createTestProbe();
    counter(kit).tell(new Counter.Add("x".repeat(6_000), probe.ref()));
    long found = probe.receiveMessage();
    // The write that failed may have been complete on the disk.
    assertThat(found).isBetween(acknowledged + 1, acknowledged + 2);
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
      } catch (AssertionError noResponse) {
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
