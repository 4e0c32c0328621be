package io.tidemark.internal.storage.commit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.storage.files.ManualExecutor;
import io.tidemark.internal.storage.files.QuietLogs;
import io.tidemark.internal.storage.files.SimulatedDisk;
import io.tidemark.internal.storage.files.SimulatedDisk.Op;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.SegmentSizes;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Group commits of small events by far more logs than can be forced between two of them. */
class ManyActiveIdsTest {
  private static final int IDS = 2_000;
  private static final int GROUP = 200;
  private static final int GROUPS = 500;

  private final SimulatedDisk disk = new SimulatedDisk();
  private final ManualExecutor background = new ManualExecutor();
  private final int[] written = new int[IDS];
  private SegmentLogRegistry logs;
  private GroupCommit commit;
  private int flushes;

  @BeforeAll
  static void muteLogging() {
    QuietLogs.mute();
  }

  @AfterAll
  static void restoreLogging() {
    QuietLogs.restore();
  }

  @BeforeEach
  void open() throws IOException {
    StorageDirectory directory =
        StorageDirectory.open(disk.path("/data"), OptionalInt.empty(), "boot");
    logs =
        new SegmentLogRegistry(
            directory.journalFolder(),
            new SegmentSizes(16 << 10, 1 << 20),
            4096,
            StorageMetrics.NONE,
            Runnable::run);
    WriteAheadLog ahead =
        new WriteAheadLog(directory.writeAheadFolder().resolve("writer"), 1 << 20, background);
    commit =
        new GroupCommit(
            logs,
            new WriteBufferPool(0),
            FlushPolicy.EACH_COMMIT,
            ahead,
            it -> {},
            StorageMetrics.NONE);
  }

  private void commitGroup(List<Integer> ids) {
    List<GroupCommit.Task> tasks = new ArrayList<>();
    for (int id : ids) {
      EncodedAtomicWrite event =
          SegmentLogFixture.encoded("entity-" + id, ++written[id], "-".repeat(100));
      tasks.add(SegmentLogFixture.writeTask(List.of(event)));
    }
    commit.commit(tasks);
    tasks.forEach(it -> it.result().join());
  }

  private List<Integer> randomIds(Random random, int from) {
    return random.ints(GROUP, from, IDS).boxed().toList();
  }

  @Test
  @Tag("long")
  void a_group_commit_needs_at_most_two_flushes_even_when_background_flushing_lags() {
    for (int id = 0; id < IDS; id++) {
      commitGroup(List.of(id));
    }
    disk.injectFaults((op, path) -> flushes += op == Op.FLUSH ? 1 : 0);
    Random random = new Random(1);
    int maxFlushes = 0;
    for (int i = 0; i < GROUPS; i++) {
      flushes = 0;
      commitGroup(randomIds(random, 0));
      maxFlushes = Math.max(maxFlushes, flushes);
      if (i % 100 == 99) {
        background.runAll();
      }
    }
    assertThat(maxFlushes).as(maxFlushes + " forces for a group").isLessThanOrEqualTo(2);
  }

  /**
   * A new log must make its folder, its first segment, their directory entries and its data
   * durable.
   */
  @Test
  void the_first_writes_of_many_new_logs_cost_about_one_flush_per_log() {
    disk.injectFaults((op, path) -> flushes += op == Op.FLUSH || op == Op.FLUSH_DIRECTORY ? 1 : 0);

    commitGroup(IntStream.range(0, IDS).boxed().toList());

    assertThat(flushes)
        .as(flushes + " forces for " + IDS + " new logs")
        .isLessThanOrEqualTo(IDS + 20);
  }

  @Test
  @Tag("long")
  void a_flush_failure_of_one_log_does_not_affect_other_logs() throws IOException {
    for (int id = 0; id < IDS; id++) {
      commitGroup(List.of(id));
    }
    commitGroup(List.of(0, 1, 2));
    disk.injectFaults(
        (op, path) -> {
          flushes += op == Op.FLUSH ? 1 : 0;
          if (op == Op.FLUSH && path.toString().contains("entity-0/")) {
            throw new IOException("Input/output error");
          }
        });
    Random random = new Random(2);
    int maxFlushes = 0;
    for (int i = 0; i < GROUPS; i++) {
      flushes = 0;
      commitGroup(randomIds(random, 1));
      maxFlushes = Math.max(maxFlushes, flushes);
      background.runAll();
    }
    assertThat(maxFlushes).as(maxFlushes + " forces for a group").isLessThanOrEqualTo(2);

    disk.clearFaults();
    assertEquals(2, logs.log("entity-0").recover());
    commitGroup(List.of(0, 1));
  }
}
