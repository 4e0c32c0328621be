package io.tidemark.internal.storage.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.dispatch.Trampoline;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLogFixture;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalWriterTest {
  private static final WriteQueueLimits TWO_ENTRIES =
      new WriteQueueLimits(2, 1 << 20, Duration.ofDays(1));

  @TempDir Path directory;
  private SegmentLogFixture fixture;
  private final List<SegmentLog> unflushed = new ArrayList<>();
  private final List<JournalWriter> writers = new ArrayList<>();
  private final ScheduledExecutorService background = Executors.newSingleThreadScheduledExecutor();

  @BeforeEach
  void open() throws IOException {
    fixture = new SegmentLogFixture(directory);
  }

  @AfterEach
  void close() throws InterruptedException {
    for (JournalWriter writer : writers) {
      writer.close();
    }
    background.shutdown();
  }

  private JournalWriter writer(FlushPolicy policy, WriteQueueLimits limits) {
    WriteAheadLog ahead =
        new WriteAheadLog(directory.resolve("writer" + writers.size()), 1 << 20, background);
    GroupCommit commit =
        new GroupCommit(
            fixture.logs(),
            new WriteBufferPool(0),
            policy,
            ahead,
            log -> {
              synchronized (unflushed) {
                unflushed.add(log);
              }
            },
            StorageMetrics.NONE);
    JournalWriter writer = new JournalWriter(Thread::new, "writer-under-test", commit, limits);
    writers.add(writer);
    return writer;
  }

  private CompletableFuture<Object> write(JournalWriter writer, String id, long sequenceNr) {
    return write(writer, id, sequenceNr, "entry");
  }

  private CompletableFuture<Object> write(
      JournalWriter writer, String id, long sequenceNr, String payload) {
    return writer.write(List.of(fixture.entries(id, sequenceNr, payload))).toCompletableFuture();
  }

  private static void await(CompletableFuture<?> future) throws Exception {
    future.get(30, TimeUnit.SECONDS);
  }

  /** Keeps the writer busy until the latch is released, as a hanging disk would. */
  private static CountDownLatch hang(JournalWriter writer) throws Exception {
    CountDownLatch hanging = new CountDownLatch(1);
    CountDownLatch release = new CountDownLatch(1);
    writer.execute(
        () -> {
          hanging.countDown();
          return release.await(60, TimeUnit.SECONDS);
        });
    assertTrue(hanging.await(30, TimeUnit.SECONDS));
    return release;
  }

  @Test
  void writes_of_many_persistence_ids_on_several_writer_threads_are_all_acknowledged_and_readable()
      throws Exception {
    WriteQueueLimits limits = new WriteQueueLimits(100, 1 << 20, Duration.ofDays(1));
    JournalWriterPool all =
        new JournalWriterPool(
            List.of(
                writer(FlushPolicy.EACH_COMMIT, limits),
                writer(FlushPolicy.EACH_COMMIT, limits),
                writer(FlushPolicy.EACH_COMMIT, limits)));
    List<CompletableFuture<Object>> writes = new ArrayList<>();
    for (int sequenceNr = 1; sequenceNr <= 10; sequenceNr++) {
      for (int id = 0; id < 60; id++) {
        writes.add(write(all.writerFor("id-" + id), "id-" + id, sequenceNr));
      }
    }

    await(CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new)));

    for (int id = 0; id < 60; id++) {
      assertEquals(10, fixture.read("id-" + id, 1).size());
    }
    assertTrue(unflushed.isEmpty());
  }

  @Test
  void with_flush_policy_os_a_write_is_acknowledged_and_left_for_the_periodic_flush()
      throws Exception {
    await(write(writer(FlushPolicy.OS, TWO_ENTRIES), "a", 1));

    assertEquals(List.of(fixture.log("a")), unflushed);
    assertEquals(List.of("1=entry"), fixture.read("a", 1));
  }

  @Test
  void a_write_with_a_duplicate_sequence_number_is_rejected_and_the_next_write_succeeds()
      throws Exception {
    JournalWriter writer = writer(FlushPolicy.EACH_COMMIT, TWO_ENTRIES);
    CountDownLatch release = hang(writer);
    CompletableFuture<Object> first = write(writer, "a", 1);
    CompletableFuture<Object> second = write(writer, "a", 1);
    release.countDown();

    await(first);

    assertThrows(CompletionException.class, second::join);
    await(write(writer, "a", 2));
  }

  @Test
  void a_task_submitted_after_a_write_runs_after_that_write() throws Exception {
    JournalWriter writer = writer(FlushPolicy.EACH_COMMIT, TWO_ENTRIES);
    CountDownLatch release = hang(writer);
    write(writer, "a", 1);
    CompletableFuture<Long> highest =
        writer.execute(() -> fixture.log("a").recover()).toCompletableFuture();
    release.countDown();

    assertEquals(1, highest.get(30, TimeUnit.SECONDS));
  }

  @Test
  void small_writes_wait_for_one_large_write_at_most_and_each_log_keeps_its_order()
      throws Exception {
    JournalWriter writer =
        writer(FlushPolicy.EACH_COMMIT, new WriteQueueLimits(100, 10 << 20, Duration.ofDays(1)));
    String large = "x".repeat(GroupCommit.LARGE_WRITE_BYTES);
    List<String> done = Collections.synchronizedList(new ArrayList<>());
    CountDownLatch release = hang(writer);
    List<CompletableFuture<?>> all =
        List.of(
            recordCompletion(done, "a1 large", write(writer, "a", 1, large)),
            recordCompletion(done, "b1 large", write(writer, "b", 1, large)),
            recordCompletion(done, "c1", write(writer, "c", 1, "entry")),
            recordCompletion(done, "a2", write(writer, "a", 2, "entry")),
            recordCompletion(done, "b2", write(writer, "b", 2, "entry")),
            recordCompletion(done, "action", writer.execute(() -> 0).toCompletableFuture()),
            recordCompletion(done, "c2", write(writer, "c", 2, "entry")));
    release.countDown();

    await(CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)));

    assertEquals(List.of("c1", "a1 large", "a2", "b1 large", "b2", "action", "c2"), done);
  }

  private static CompletableFuture<?> recordCompletion(
      List<String> done, String name, CompletableFuture<?> future) {
    return future.thenRun(() -> done.add(name));
  }

  @Test
  void writes_wait_while_the_queue_is_full_and_succeed_when_it_drains() throws Exception {
    JournalWriter writer = writer(FlushPolicy.EACH_COMMIT, TWO_ENTRIES);
    CountDownLatch release = hang(writer);
    List<CompletableFuture<Object>> writes = new ArrayList<>();
    for (int i = 1; i <= 4; i++) {
      writes.add(write(writer, "a", i));
    }
    writer.expireOverflowTasks(System.nanoTime());
    release.countDown();

    await(CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new)));

    assertEquals(4, fixture.read("a", 1).size());
  }

  @Test
  void a_write_is_rejected_when_too_many_writes_already_wait_for_the_full_queue() throws Exception {
    JournalWriter writer = writer(FlushPolicy.EACH_COMMIT, TWO_ENTRIES);
    CountDownLatch release = hang(writer);
    for (int i = 1; i <= 4; i++) {
      write(writer, "a", i);
    }

    CompletableFuture<Object> tooMany = write(writer, "a", 5);

    CompletionException failed = assertThrows(CompletionException.class, tooMany::join);
    assertTrue(failed.getMessage().contains("tidemark.storage.queue"), failed.getMessage());
    release.countDown();
  }

  @Test
  void a_write_waiting_for_the_full_queue_times_out_even_while_the_disk_hangs() throws Exception {
    JournalWriter writer = writer(FlushPolicy.EACH_COMMIT, TWO_ENTRIES);
    CountDownLatch release = hang(writer);
    write(writer, "a", 1);
    CompletableFuture<Object> accepted = write(writer, "a", 2);
    CompletableFuture<Object> held = write(writer, "a", 3);

    writer.expireOverflowTasks(System.nanoTime() + Duration.ofDays(2).toNanos());

    CompletionException failed = assertThrows(CompletionException.class, held::join);
    assertTrue(failed.getMessage().contains("tidemark.storage.queue"), failed.getMessage());
    assertFalse(accepted.isDone());
    release.countDown();
    await(accepted);
    assertEquals(2, fixture.read("a", 1).size());
  }

  @Test
  void a_closed_writer_completes_accepted_writes_and_rejects_new_writes() throws Exception {
    JournalWriter writer = writer(FlushPolicy.EACH_COMMIT, TWO_ENTRIES);
    CountDownLatch release = hang(writer);
    List<CompletableFuture<Object>> writes = new ArrayList<>();
    for (int i = 1; i <= 4; i++) {
      writes.add(write(writer, "a", i));
    }
    release.countDown();

    writer.close();

    assertTrue(writes.stream().allMatch(it -> it.isDone() && !it.isCompletedExceptionally()));
    assertThrows(CompletionException.class, () -> write(writer, "a", 5).join());
  }

  @Test
  void with_flush_policy_each_commit_an_acknowledged_write_is_flushed_before_the_next_write()
      throws Exception {
    JournalWriter writer = writer(FlushPolicy.EACH_COMMIT, TWO_ENTRIES);
    for (int sequenceNr = 1; sequenceNr <= 4; sequenceNr++) {
      await(write(writer, "a", sequenceNr));
    }
    List<Long> flushedBefore = new ArrayList<>();

    fixture.log("a").read(1, entry -> flushedBefore.add(entry.durableSequenceNr()));

    assertEquals(List.of(0L, 1L, 2L, 3L), flushedBefore);
  }

  @Test
  void deferred_messages_are_sent_before_a_write_on_the_callers_thread_can_block()
      throws Exception {
    JournalWriter writer = writer(FlushPolicy.OS, TWO_ENTRIES);
    writer.groupCommit().recover("a");
    fixture
        .logs()
        .log("a")
        .append(fixture.entries("a", 1, "creates the file"), /* preallocate= */ false);
    List<String> steps = new ArrayList<>();

    Trampoline.run(
        () -> {
          Trampoline.defer(() -> steps.add("sent"));
          try {
            writer.tryCommitInline(
                List.of(fixture.entries("a", 2, "entry")), () -> steps.add("written"));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });

    assertEquals(List.of("sent", "written"), steps);
  }
}
