package io.tidemark.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.CrashWriter.Writer;
import io.tidemark.internal.storage.commit.WriteAheadReplay;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.metrics.StorageCounters;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.storage.snapshot.SnapshotFiles;
import io.tidemark.jvm.JavaCommand;
import io.tidemark.jvm.Seeds;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kills a writing JVM at a random moment, again and again, on one directory. */
@Tag("long")
class CrashTest {
  private static final int ROUNDS = Integer.getInteger("tidemark.crash.rounds", 10);
  private static final long SEED = Seeds.fromProperty("tidemark.crash.seed");

  /** What is known of a writer's log. */
  private static final class Known {
    final Writer writer;
    long acknowledged;

    /** By number of events: the state after them, and whether a write ends there. */
    final List<Long> states = new ArrayList<>(List.of(0L));

    final List<Boolean> ends = new ArrayList<>(List.of(true));

    Known(Writer writer) {
      this.writer = writer;
    }

    void computeUpTo(long sequenceNr) {
      while (states.size() <= sequenceNr) {
        int atOnce = writer.atomicWriteSize(states.size());
        for (int i = 1; i <= atOnce; i++) {
          String event = writer.event(SEED, states.size());
          states.add(Writer.next(states.get(states.size() - 1), event));
          ends.add(i == atOnce);
        }
      }
    }

    void endsAt(long highest) {
      assertThat(highest)
          .as(writer + " ends at " + highest + ", acknowledged was " + acknowledged)
          .isGreaterThanOrEqualTo(acknowledged);
      computeUpTo(highest);
      assertTrue(ends.get((int) highest), writer + " ends within a write, at " + highest);
    }
  }

  @TempDir Path directory;
  private final Map<String, Known> logs = new HashMap<>();

  @Test
  @Timeout(value = 60, unit = TimeUnit.MINUTES)
  void nothing_acknowledged_is_lost_when_the_process_is_killed() throws Exception {
    System.out.println("CrashTest: -Dtidemark.crash.seed=" + SEED);
    Random random = new Random(SEED);
    CrashWriter.WRITERS.forEach(it -> logs.put(it.id(), new Known(it)));
    int writeAheads = 0;
    for (int round = 0; round < ROUNDS; round++) {
      boolean early = random.nextInt(4) == 0;
      writeUntilKilled(1 + random.nextInt(early ? CrashWriter.WRITERS.size() : 2_500));
      writeAheads += writeAheadFiles();
      verify();
    }
    assertThat(writeAheads)
        .as("no group of small writes went through a write-ahead file")
        .isGreaterThan(0);
    for (Known log : logs.values()) {
      assertThat(log.acknowledged).as(log.writer + " acknowledged nothing").isGreaterThan(0);
    }
    System.out.println("CrashTest: " + ROUNDS + " rounds, " + acknowledged() + " acknowledged");
  }

  private long acknowledged() {
    return logs.values().stream().mapToLong(it -> it.acknowledged).sum();
  }

  private void writeUntilKilled(int lines) throws Exception {
    Process writer =
        JavaCommand.of(CrashWriter.class, directory, SEED)
            .redirectErrorStream(false)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader output = writer.inputReader(StandardCharsets.UTF_8)) {
      int seen = 0;
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        if (printed(line.split(" ")) && ++seen == lines) {
          // Through the handle: what was printed before can still be read.
          writer.toHandle().destroyForcibly();
        }
      }
      assertThat(seen)
          .as("the writer ended by itself after " + seen + " lines")
          .isGreaterThanOrEqualTo(lines);
    } finally {
      writer.destroyForcibly().waitFor();
    }
  }

  /** A line that the kill has cut in two is none. */
  private boolean printed(String[] words) {
    if (words.length == 3 && words[2].equals("ok")) {
      Known log = logs.get(words[0]);
      log.acknowledged = Math.max(log.acknowledged, Long.parseLong(words[1]));
      return true;
    }
    if (words.length == 4 && words[2].equals("recovered")) {
      Known log = logs.get(words[0]);
      long highest = Long.parseLong(words[1]);
      log.endsAt(highest);
      assertEquals(log.states.get((int) highest), Long.parseLong(words[3]), log.writer.toString());
      return true;
    }
    return false;
  }

  private int writeAheadFiles() throws IOException {
    Path ahead = directory.resolve("ahead");
    if (!Files.isDirectory(ahead)) {
      return 0;
    }
    try (Stream<Path> files = Files.walk(ahead)) {
      return (int) files.filter(Files::isRegularFile).count();
    }
  }

  /** Recovers the files without Akka, and reads all that is there. */
  private void verify() throws IOException {
    try (StorageDirectory opened = StorageDirectory.open(directory, OptionalInt.empty())) {
      assertEquals(StorageDirectory.StartCondition.SAME_BOOT, opened.startCondition());
      WriteAheadReplay.replayAll(opened.writeAheadFolder(), opened.journalFolder(), () -> {});
      SegmentLogRegistry journal =
          new SegmentLogRegistry(
              opened.journalFolder(),
              new SegmentSizes(64 * 1024, 1 << 20),
              64,
              new StorageCounters(StorageMetrics.NONE),
              Runnable::run);
      SnapshotFiles snapshots = new SnapshotFiles(opened.snapshotFolder());
      for (Known log : logs.values()) {
        verify(log, journal, snapshots);
      }
      journal.fileHandles().close();
    }
  }

  private static void verify(Known log, SegmentLogRegistry journal, SnapshotFiles snapshots)
      throws IOException {
    Writer writer = log.writer;
    long highest = journal.log(writer.id()).recover();
    log.endsAt(highest);
    List<SnapshotFiles.Key> newestFirst = snapshots.list(writer.id());
    long covered = newestFirst.isEmpty() ? 0 : newestFirst.get(0).sequenceNr();
    long[] next = {0};
    journal.read(
        writer.id(),
        1,
        (sequenceNr, payload) -> {
          if (next[0] == 0) {
            assertThat(sequenceNr)
                .as(writer + " begins with " + sequenceNr)
                .isLessThanOrEqualTo(covered + 1);
          } else {
            assertEquals(next[0], sequenceNr, writer.toString());
          }
          next[0] = sequenceNr + 1;
          assertEquals(
              writer.event(SEED, sequenceNr), StandardCharsets.UTF_8.decode(payload).toString());
          return true;
        });
    if (highest > covered) {
      assertThat(next[0]).as("end of %s", writer).isEqualTo(highest + 1);
    }
  }
}
