package io.tidemark.internal.storage.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import io.tidemark.jvm.JavaCommand;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Far more persistence ids than the process may have open files, all writing at once. */
@Tag("long")
class ManyIdsTest {
  private static final Path MEMORY = Path.of("/dev/shm");

  @TempDir Path onDisk;

  @Test
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void ten_thousand_persistence_ids_are_written_and_read_under_a_ulimit_of_1024_open_files()
      throws Exception {
    writeAndRead(/* ids= */ 10_000, /* maxOpenFiles= */ 512, /* ulimit= */ 1024);
  }

  @Test
  @Timeout(value = 5, unit = TimeUnit.MINUTES)
  void writes_and_reads_succeed_when_the_ulimit_is_lower_than_the_max_open_files_setting()
      throws Exception {
    writeAndRead(/* ids= */ 1_000, /* maxOpenFiles= */ 100_000, /* ulimit= */ 200);
  }

  private void writeAndRead(int ids, int maxOpenFiles, int ulimit) throws Exception {
    Path directory =
        Files.isWritable(MEMORY) ? Files.createTempDirectory(MEMORY, "many-ids") : onDisk;
    try {
      assertEquals(
          List.of("written " + ids, "read " + ids), run(directory, ids, maxOpenFiles, ulimit));
    } finally {
      PathUtils.deleteDirectory(directory);
      Files.createDirectories(onDisk);
    }
  }

  private static List<String> run(Path directory, int ids, int maxOpenFiles, int ulimit)
      throws IOException, InterruptedException {
    Process process =
        JavaCommand.after("ulimit -n " + ulimit, Writer.class, directory, ids, maxOpenFiles)
            .redirectErrorStream(false)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      return output.lines().toList();
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  /** Writes with all ids at once, closes in order, and reads it all back. */
  static final class Writer {
    private static final SegmentSizes SIZES = new SegmentSizes(4096, 1 << 20);

    private final Path directory;
    private final int ids;
    private final int maxOpenFiles;

    private Writer(Path directory, int ids, int maxOpenFiles) {
      this.directory = directory;
      this.ids = ids;
      this.maxOpenFiles = maxOpenFiles;
    }

    public static void main(String[] args) throws Exception {
      new Writer(Path.of(args[0]), Integer.parseInt(args[1]), Integer.parseInt(args[2])).run();
      System.exit(0);
    }

    private void run() throws Exception {
      SegmentLogRegistry logs = logs();
      ScheduledExecutorService background = Executors.newSingleThreadScheduledExecutor();
      WriteAheadLog ahead =
          new WriteAheadLog(directory.resolve("ahead").resolve("writer"), 1 << 20, background);
      GroupCommit commit =
          new GroupCommit(
              logs,
              new WriteBufferPool(1 << 20),
              FlushPolicy.EACH_COMMIT,
              ahead,
              log -> {},
              StorageMetrics.NONE);
      JournalWriter writer =
          new JournalWriter(
              Thread::new,
              "writer",
              commit,
              new WriteQueueLimits(ids, 64 << 20, Duration.ofMinutes(5)));
      for (int round = 1; round <= 2; round++) {
        List<CompletableFuture<Object>> writes = new ArrayList<>();
        for (int id = 0; id < ids; id++) {
          EncodedAtomicWrite entries =
              SegmentLogFixture.encoded("id-" + id, round, "event of " + id);
          writes.add(writer.write(List.of(entries)).toCompletableFuture());
        }
        CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new)).join();
      }
      writer.close();
      background.shutdown();
      background.awaitTermination(1, TimeUnit.MINUTES);
      ahead.close(logs.close());
      System.out.println("written " + logs.persistenceIds().size());
      System.out.println("read " + read(logs()));
    }

    private SegmentLogRegistry logs() throws IOException {
      return new SegmentLogRegistry(
          directory.resolve("journal"), SIZES, maxOpenFiles, StorageMetrics.NONE, Runnable::run);
    }

    private int read(SegmentLogRegistry logs) throws IOException {
      int right = 0;
      for (int id = 0; id < ids; id++) {
        String expected = "event of " + id;
        int[] events = {0};
        logs.read(
            "id-" + id,
            1,
            (sequenceNr, payload) -> {
              String event = StandardCharsets.UTF_8.decode(payload).toString();
              events[0] += event.equals(expected) ? 1 : 0;
              return true;
            });
        right += events[0] == 2 ? 1 : 0;
      }
      return right;
    }
  }
}
