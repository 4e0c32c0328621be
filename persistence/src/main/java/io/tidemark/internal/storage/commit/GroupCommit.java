package io.tidemark.internal.storage.commit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.SegmentLog.UnflushedWrite;
import io.tidemark.internal.storage.log.SegmentLogRegistry;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.WriteBufferPool;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends a group of the local journal's writes to their logs, flushes them as the {@link
 * FlushPolicy} requires, and then acknowledges them. Grouping lets many writes share one fsync.
 *
 * <p>Each persistence ID has its own log files, so a group could still need one fsync per ID.
 * Writes to several logs are therefore also copied to the {@link WriteAheadLog}, and only that file
 * is flushed. A log that receives 128 KiB or more in one group is flushed itself, because writing
 * so much twice would cost more.
 *
 * <p>This class is not thread-safe; {@code JournalWriter} serializes the calls.
 */
public final class GroupCommit {
  /**
   * Largest write, in bytes, that the caller's thread may put into the page cache itself. That
   * saves waking two threads. A partition writes at most this much at a time, and it takes about a
   * millisecond.
   */
  private static final int MAX_INLINE_BYTES = 2 << 20;

  /**
   * The largest write, in bytes, after which file space is preallocated with zeros when the policy
   * does not flush. Many logs with small writes can then be flushed later without changing their
   * files' sizes. For larger writes, writing each byte twice would cost too much.
   */
  private static final int MAX_PREZEROED_BYTES = 16 * 1024;

  /** If a write on the caller's thread takes longer than this, the disk counts as overloaded. */
  private static final long SLOW_INLINE_WRITE_NANOS = MILLISECONDS.toNanos(20);

  /** How long callers leave all writes to the writer thread after one of theirs was slow. */
  private static final long INLINE_PAUSE_NANOS = MILLISECONDS.toNanos(200);

  /** A log that receives at least this many bytes in one group bypasses the write-ahead file. */
  static final int LARGE_WRITE_BYTES = 128 * 1024;

  /**
   * After a group has written to several logs, this many further groups use the write-ahead file
   * even if they write to only one log. Flushing that log's own file would also write its
   * preallocated zeros to disk, which later writes can otherwise replace in the page cache.
   */
  static final int STICKY_WRITE_AHEAD_GROUPS = 16;

  /**
   * A unit of work for a journal writer: either a write, or another action such as a recovery.
   *
   * @param writes the atomic writes, all for one persistence ID; empty for an action
   * @param bytes the total size of the atomic writes
   * @param action the action to run, or null for a write
   * @param result completes with the result of the write or the action
   * @param deadlineNanos when the task fails if it is still waiting for space in the writer's queue
   */
  public record Task(
      List<EncodedAtomicWrite> writes,
      long bytes,
      @Nullable Callable<?> action,
      CompletableFuture<Object> result,
      long deadlineNanos) {

    /** Returns whether this is a write that is small enough to be grouped with others. */
    boolean isSmallWrite() {
      return action == null && bytes < LARGE_WRITE_BYTES;
    }

    /** Returns the persistence ID that this task writes to, or null if the task is not a write. */
    @Nullable String persistenceId() {
      return action == null ? writes.get(0).persistenceId() : null;
    }
  }

  private final SegmentLogRegistry logs;
  private final WriteBufferPool buffers;
  private final FlushPolicy policy;
  private final @Nullable WriteAheadLog writeAheadLog;
  private final Consumer<SegmentLog> onUnflushed;
  private final StorageMetrics metrics;
  private final DiskOperationTimer diskTimer = new DiskOperationTimer();

  /** How many more groups use the write-ahead file even if they write to only one log. */
  private int writeAheadGroupsLeft;

  private long inlinePausedUntilNanos = System.nanoTime();

  /**
   * Creates the group commit of one writer thread.
   *
   * @param writeAheadLog the write-ahead file; null if the policy does not flush
   * @param onUnflushed receives each log that was acknowledged without a flush
   */
  public GroupCommit(
      SegmentLogRegistry logs,
      WriteBufferPool buffers,
      FlushPolicy policy,
      @Nullable WriteAheadLog writeAheadLog,
      Consumer<SegmentLog> onUnflushed,
      StorageMetrics metrics) {
    this.logs = logs;
    this.buffers = buffers;
    this.policy = policy;
    this.writeAheadLog = writeAheadLog;
    this.onUnflushed = onUnflushed;
    this.metrics = metrics;
    if (writeAheadLog != null) {
      logs.addLostWriteReplayer(writeAheadLog);
    }
  }

  /** The group's writes to one log. */
  private static final class LogWrites {
    final SegmentLog log;
    final List<UnflushedWrite> appended = new ArrayList<>();
    int entryCount;
    long bytes;
    long lastSequenceNr;
    @Nullable Throwable failure;

    LogWrites(SegmentLog log) {
      this.log = log;
    }
  }

  /**
   * Appends the tasks' entries, flushes them if the policy requires it, and completes each task's
   * future.
   */
  public void commit(List<Task> tasks) {
    write(tasks).run();
  }

  /**
   * Appends the tasks' entries, flushes them if the policy requires it, and makes them visible to
   * readers. Returns an action that completes the tasks' futures, which the caller must run.
   */
  Runnable write(List<Task> tasks) {
    Map<SegmentLog, LogWrites> group = new LinkedHashMap<>();
    IdentityHashMap<Task, Throwable> appendFailures = new IdentityHashMap<>();
    for (Task task : tasks) {
      append(task, group, appendFailures);
    }
    long flushNanos = 0;
    if (policy == FlushPolicy.EACH_COMMIT) {
      long startNanos = System.nanoTime();
      flush(group.values());
      flushNanos = System.nanoTime() - startNanos;
    } else {
      group.keySet().forEach(onUnflushed);
    }
    recordMetrics(group.values(), flushNanos);
    group.forEach(
        (log, logWrites) -> {
          if (logWrites.failure == null) {
            runRecordingFailure(logWrites, () -> log.acknowledge(logWrites.lastSequenceNr));
          }
        });
    return () -> {
      for (Task task : tasks) {
        releaseBuffers(task);
        completeTask(task, group, appendFailures);
      }
    };
  }

  private void recordMetrics(Collection<LogWrites> group, long flushNanos) {
    int entryCount = 0;
    long bytes = 0;
    for (LogWrites logWrites : group) {
      if (logWrites.failure == null) {
        entryCount += logWrites.entryCount;
        bytes += logWrites.bytes;
      }
    }
    if (entryCount > 0) {
      metrics.committed(entryCount, bytes, flushNanos);
    }
  }

  /**
   * Returns whether the writes may run on the caller's thread, because they only copy bytes into
   * the page cache.
   *
   * @param writes entries of a single log
   */
  boolean canCommitInline(List<EncodedAtomicWrite> writes) {
    if (policy == FlushPolicy.EACH_COMMIT || inlinePausedUntilNanos - System.nanoTime() > 0) {
      return false;
    }
    long bytes = 0;
    for (EncodedAtomicWrite write : writes) {
      if (write.boundary() != EncodedAtomicWrite.Boundary.NONE) {
        return false;
      }
      bytes += write.sizeInBytes();
    }
    return bytes <= MAX_INLINE_BYTES
        && logs.log(writes.get(0).persistenceId()).hasRoomFor((int) bytes);
  }

  /**
   * Commits writes on the caller's thread. The caller must have checked them with {@link
   * #canCommitInline}.
   *
   * @throws IOException as for {@link SegmentLog#append}
   */
  public void commitInline(List<EncodedAtomicWrite> writes) throws IOException {
    long startNanos = System.nanoTime();
    try {
      for (EncodedAtomicWrite write : writes) {
        SegmentLog log = logs.log(write.persistenceId());
        log.append(write, write.sizeInBytes() <= MAX_PREZEROED_BYTES);
        onUnflushed.accept(log);
        log.acknowledge(write.lastSequenceNr());
        metrics.committed(write.entryCount(), write.sizeInBytes(), 0);
      }
    } finally {
      writes.forEach(this::releaseBuffers);
      long nowNanos = System.nanoTime();
      if (nowNanos - startNanos > SLOW_INLINE_WRITE_NANOS) {
        inlinePausedUntilNanos = nowNanos + INLINE_PAUSE_NANOS;
      }
    }
  }

  /**
   * Appends one task's entries and records any failure. Continuing with the next task cannot leave
   * a gap, because a log that has failed rejects all later writes.
   */
  private void append(
      Task task, Map<SegmentLog, LogWrites> group, Map<Task, Throwable> appendFailures) {
    try {
      for (EncodedAtomicWrite write : task.writes()) {
        diskTimer.startOperation();
        SegmentLog log = logs.log(write.persistenceId());
        if (writeAheadLog != null && write.boundary() == EncodedAtomicWrite.Boundary.ALL_FILES) {
          writeAheadLog.eraseAllFiles();
          writeAheadGroupsLeft = 0;
        }
        UnflushedWrite appended =
            log.append(
                write,
                policy == FlushPolicy.EACH_COMMIT || write.sizeInBytes() <= MAX_PREZEROED_BYTES);
        LogWrites logWrites = group.computeIfAbsent(log, LogWrites::new);
        logWrites.lastSequenceNr = write.lastSequenceNr();
        if (appended != null) {
          logWrites.appended.add(appended);
          logWrites.entryCount += write.entryCount();
          logWrites.bytes += appended.bytes().remaining();
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      appendFailures.put(task, e);
    }
  }

  /**
   * Makes the group's writes durable: small writes to several logs with one flush of the
   * write-ahead file, and all others by flushing their own logs.
   */
  private void flush(Collection<LogWrites> group) {
    List<LogWrites> flushSeparately = new ArrayList<>();
    List<LogWrites> small = new ArrayList<>();
    for (LogWrites logWrites : group) {
      if (logWrites.bytes < LARGE_WRITE_BYTES) {
        small.add(logWrites);
      } else {
        flushSeparately.add(logWrites);
      }
    }
    boolean usesWriteAhead = small.size() > 1 || writeAheadGroupsLeft > 0;
    if (small.size() > 1) {
      writeAheadGroupsLeft = STICKY_WRITE_AHEAD_GROUPS;
    } else if (writeAheadGroupsLeft > 0) {
      writeAheadGroupsLeft--;
    }
    if (usesWriteAhead) {
      // A replay can restore a segment's bytes, but not a file that a power loss has removed.
      small.forEach(
          logWrites -> runRecordingFailure(logWrites, logWrites.log::flushDirectoryEntries));
      small.removeIf(logWrites -> logWrites.failure != null);
    }
    if (usesWriteAhead && tryWriteAhead(small)) {
      for (LogWrites logWrites : small) {
        runRecordingFailure(
            logWrites, () -> logWrites.log.markFlushedInWriteAheadLog(logWrites.lastSequenceNr));
      }
    } else {
      flushSeparately.addAll(small);
    }
    for (LogWrites logWrites : flushSeparately) {
      runRecordingFailure(logWrites, logWrites.log::flush);
    }
  }

  /**
   * Copies the writes to the write-ahead file and flushes it. Returns false if that file is
   * unavailable, so that the caller must flush each log.
   */
  private boolean tryWriteAhead(List<LogWrites> group) {
    if (writeAheadLog == null) {
      throw new IllegalStateException("A writer that flushes each commit needs a write-ahead log");
    }
    List<UnflushedWrite> writes = new ArrayList<>();
    group.forEach(logWrites -> writes.addAll(logWrites.appended));
    diskTimer.startOperation();
    return writeAheadLog.write(writes);
  }

  /**
   * Runs a disk operation for one log. An exception is recorded as the failure of that log's
   * writes, so that the rest of the group can still succeed.
   */
  private void runRecordingFailure(LogWrites logWrites, DiskOperation operation) {
    diskTimer.startOperation();
    try {
      operation.run();
    } catch (IOException | RuntimeException | Error e) {
      logWrites.failure = e;
    }
  }

  /** Completes a task's future, exceptionally if its append or the flush of its log has failed. */
  private void completeTask(
      Task task, Map<SegmentLog, LogWrites> group, Map<Task, Throwable> appendFailures) {
    Throwable failure = appendFailures.get(task);
    for (EncodedAtomicWrite write : task.writes()) {
      LogWrites logWrites = group.get(logs.log(write.persistenceId()));
      if (failure == null && logWrites != null) {
        failure = logWrites.failure;
      }
    }
    if (failure == null) {
      task.result().complete(null);
    } else {
      task.result().completeExceptionally(failure);
    }
  }

  /** Returns the task's buffers to the pool. */
  void releaseBuffers(Task task) {
    task.writes().forEach(this::releaseBuffers);
  }

  private void releaseBuffers(EncodedAtomicWrite write) {
    if (write.bytes() != null) {
      buffers.release(write.bytes());
    }
  }

  public DiskOperationTimer diskTimer() {
    return diskTimer;
  }

  /**
   * Deletes the write-ahead files, if there are any, once their logs are flushed. Call this after a
   * log or some of its records have been deleted.
   */
  public void eraseWriteAheadFiles() {
    if (writeAheadLog != null) {
      writeAheadLog.eraseAllFiles();
    }
  }

  /**
   * Closes the write-ahead files, if there are any, and deletes them if all logs have been flushed.
   */
  void closeWriteAheadLog(boolean allLogsFlushed) throws IOException {
    if (writeAheadLog != null) {
      writeAheadLog.close(allLogsFlushed);
    }
  }

  /** Opens a log, unless it is open and has not failed, and returns its highest sequence number. */
  public long recover(String persistenceId) throws IOException {
    return logs.log(persistenceId).recover();
  }
}
