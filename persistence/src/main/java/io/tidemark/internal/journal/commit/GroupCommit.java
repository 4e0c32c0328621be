package io.tidemark.internal.journal.commit;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import org.jspecify.annotations.Nullable;
import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.journal.files.DiskOperation;
import io.tidemark.internal.journal.log.SegmentLog;
import io.tidemark.internal.journal.log.SegmentLog.UnflushedWrite;
import io.tidemark.internal.journal.log.SegmentLogRegistry;
import io.tidemark.internal.journal.segment.EncodedAtomicWrite;
import io.tidemark.internal.journal.segment.WriteBufferPool;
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
  private static final long SLOW_NANOS = MILLISECONDS.toNanos(20);

  /** How long callers leave all writes to the writer thread after one of theirs was slow. */
  private static final long INLINE_PAUSE_NANOS = MILLISECONDS.toNanos(200);

  /** A log that receives at least this many bytes in one group bypasses the write-ahead file. */
  static final int LARGE = 128 * 1024;

  /**
   * After a group has written to several logs, this many further groups use the write-ahead file
   * even if they write to only one log. Flushing that log's own file would also write its
   * preallocated zeros to disk, which later writes can otherwise replace in the page cache.
   */
  static final int AHEAD_GROUPS = 16;

  /**
   * A unit of work for a journal writer: either a write, or another action such as a recovery.
   *
   * @param entries the atomic writes, all for one persistence ID; empty for an action
   * @param bytes the total size of the atomic writes
   * @param action the action to run, or null for a write
   * @param done completes with the result of the write or the action
   * @param deadlineNanos when the task fails if it is still waiting for space in the writer's queue
   */
  public record Task(
      List<EncodedAtomicWrite> entries,
      long bytes,
      @Nullable Callable<?> action,
      CompletableFuture<Object> done,
      long deadlineNanos) {

    /** Returns whether this is a write that is small enough to be grouped with others. */
    boolean isSmall() {
      return action == null && bytes < LARGE;
    }

    /** Returns the persistence ID that this task writes to, or null if the task is not a write. */
    @Nullable String persistenceId() {
      return action == null ? entries.get(0).persistenceId() : null;
    }
  }

  private final SegmentLogRegistry logs;
  private final WriteBufferPool buffers;
  private final FlushPolicy policy;
  private final @Nullable WriteAheadLog writeAheadLog;
  private final Consumer<SegmentLog> onUnflushed;
  private final StorageMetrics metrics;
  private final DiskOperationTimer progress = new DiskOperationTimer();
  /** How many more groups use the write-ahead file even if they write to only one log. */
  private int aheadGroupsLeft;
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
      logs.addLostWrites(writeAheadLog);
    }
  }

  /** The group's writes to one log. */
  private static final class Written {
    final SegmentLog log;
final List<UnflushedWrite> placed = new ArrayList<>();
    int entries;
    long bytes;
    long lastSequenceNr;
    @Nullable Throwable failure;

Written(SegmentLog log) { this.log = log; } }

  /** Appends the tasks' entries, flushes them if the policy requires it, and completes each task's future. */
  public void commit(List<Task> tasks) {
    write(tasks).run();
  }

  /** Appends the tasks' entries, flushes them if the policy requires it, and makes them visible to readers. Returns an action that completes the tasks' futures, which the caller must run. */
  Runnable write(List<Task> tasks) {
    Map<SegmentLog, Written> group = new LinkedHashMap<>();
    IdentityHashMap<Task, Throwable> refused = new IdentityHashMap<>();
    for (Task task : tasks) {
      append(task, group, refused);
    }
    long forceNanos = 0;
    if (policy == FlushPolicy.EACH_COMMIT) {
      long began = System.nanoTime();
      force(group.values());
      forceNanos = System.nanoTime() - began;
    } else {
      group.keySet().forEach(onUnflushed);
    }
    count(group.values(), forceNanos);
    group.forEach(
        (log, written) -> {
          if (written.failure == null) {
            attempt(written, () -> log.acknowledge(written.lastSequenceNr));
          }
        });
    return () -> {
      for (Task task : tasks) {
        recycle(task);
        complete(task, group, refused);
      }
    };
  }

  private void count(Collection<Written> group, long forceNanos) {
    int entries = 0;
    long bytes = 0;
    for (Written written : group) {
      if (written.failure == null) {
        entries += written.entries;
        bytes += written.bytes;
      }
    }
    if (entries > 0) {
      metrics.committed(entries, bytes, forceNanos);
    }
  }

  /**
   * Returns whether the writes may run on the caller's thread, because they only copy bytes into
   * the page cache.
   *
   * @param entries entries of a single log
   */
  boolean isQuick(List<EncodedAtomicWrite> entries) {
    if (policy == FlushPolicy.EACH_COMMIT || inlinePausedUntilNanos - System.nanoTime() > 0) {
      return false;
    }
    long bytes = 0;
    for (EncodedAtomicWrite each : entries) {
      if (each.boundary() != EncodedAtomicWrite.Boundary.NONE) {
        return false;
      }
      bytes += each.size();
    }
    return bytes <= MAX_INLINE_BYTES
        && logs.log(entries.get(0).persistenceId()).hasRoomFor((int) bytes);
  }

  /**
   * Commits writes on the caller's thread. The caller must have checked them with {@link #isQuick}.
   *
   * @throws IOException as for {@link SegmentLog#append}
   */
  public void now(List<EncodedAtomicWrite> all) throws IOException {
    long began = System.nanoTime();
    try {
      for (EncodedAtomicWrite entries : all) {
        SegmentLog log = logs.log(entries.persistenceId());
        log.append(entries, entries.size() <= MAX_PREZEROED_BYTES);
        onUnflushed.accept(log);
        log.acknowledge(entries.lastSequenceNr());
        metrics.committed(entries.count(), entries.size(), 0);
      }
    } finally {
      all.forEach(this::recycle);
      long now = System.nanoTime();
      if (now - began > SLOW_NANOS) {
        inlinePausedUntilNanos = now + INLINE_PAUSE_NANOS;
      }
    }
  }

  /**
   * Appends one task's entries and records any failure. Continuing with the next task cannot leave
   * a gap, because a log that has failed rejects all later writes.
   */
  private void append(Task task, Map<SegmentLog, Written> group, Map<Task, Throwable> refused) {
    try {
      for (EncodedAtomicWrite entries : task.entries()) {
        progress.stepBegins();
        SegmentLog log = logs.log(entries.persistenceId());
        if (writeAheadLog != null && entries.boundary() == EncodedAtomicWrite.Boundary.ALL_FILES) {
          writeAheadLog.erase();
          aheadGroupsLeft = 0;
        }
        UnflushedWrite placed =
            log.append(
                entries,
                policy == FlushPolicy.EACH_COMMIT || entries.size() <= MAX_PREZEROED_BYTES);
        Written written = group.computeIfAbsent(log, Written::new);
        written.lastSequenceNr = entries.lastSequenceNr();
        if (placed != null) {
          written.placed.add(placed);
          written.entries += entries.count();
          written.bytes += placed.bytes().remaining();
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      refused.put(task, e);
    }
  }

  /** Makes the group's writes durable: small writes to several logs with one flush of the write-ahead file, and all others by flushing their own logs. */
private void force(Collection<Written> group) {
List<Written> flushSeparately = new ArrayList<>();
List<Written> small = new ArrayList<>();
for (Written written : group) {
if (written.bytes < LARGE) { small.add(written); } else { flushSeparately.add(written); }
}
boolean usesWriteAhead = small.size() > 1 || aheadGroupsLeft > 0;
if (small.size() > 1) { aheadGroupsLeft = AHEAD_GROUPS; } else if (aheadGroupsLeft > 0) { aheadGroupsLeft--; }
if (usesWriteAhead) {
// A replay can restore a segment's bytes, but not a file that a power loss has removed.
small.forEach(written -> attempt(written, written.log::forceNames));
small.removeIf(written -> written.failure != null);
}
if (usesWriteAhead && writeAhead(small)) {
for (Written written : small) { attempt(written, () -> written.log.isAhead(written.lastSequenceNr)); }
} else { flushSeparately.addAll(small); }
for (Written written : flushSeparately) { attempt(written, written.log::force); }
}

/** Copies the writes to the write-ahead file and flushes it. Returns false if that file is unavailable, so that the caller must flush each log. */
private boolean writeAhead(List<Written> group) {
if (writeAheadLog == null) { throw new IllegalStateException("A writer that flushes each commit needs a write-ahead log"); }
List<UnflushedWrite> all = new ArrayList<>();
group.forEach(written -> all.addAll(written.placed));
progress.stepBegins();
return writeAheadLog.write(all);
}

  /** Runs a disk operation for one log. An exception is recorded as the failure of that log's writes, so that the rest of the group can still succeed. */
  private void attempt(Written written, DiskOperation step) {
    progress.stepBegins();
    try {
      step.run();
    } catch (IOException | RuntimeException | Error e) {
      written.failure = e;
    }
  }

  /** Completes a task's future, exceptionally if its append or the flush of its log has failed. */
  private void complete(Task task, Map<SegmentLog, Written> group, Map<Task, Throwable> refused) {
    Throwable failure = refused.get(task);
    for (EncodedAtomicWrite entries : task.entries()) {
      Written written = group.get(logs.log(entries.persistenceId()));
      if (failure == null && written != null) { failure = written.failure; }
    }
    if (failure == null) {
      task.done().complete(null);
    } else {
      task.done().completeExceptionally(failure);
    }
  }

  /** Returns the task's buffers to the pool. */
  void recycle(Task task) {
    task.entries().forEach(this::recycle);
  }

  private void recycle(EncodedAtomicWrite entries) {
    if (entries.bytes() != null) {
      buffers.giveBack(entries.bytes());
    }
  }

  public DiskOperationTimer progress() {
    return progress;
  }

  /** Stops using the active write-ahead file, if there is one, and deletes it once its logs are flushed. Call this after a log has been deleted or reset. */
  public void retireAhead() {
    if (writeAheadLog != null) {
      writeAheadLog.retire();
    }
  }

  /** Closes the write-ahead files, if there are any, and deletes them if all logs have been flushed. */
  void closeAhead(boolean settled) throws IOException {
    if (writeAheadLog != null) {
      writeAheadLog.close(settled);
    }
  }

  /** Opens a log, unless it is open and has not failed, and returns its highest sequence number. */
  public long recover(String persistenceId) throws IOException {
    return logs.log(persistenceId).recover();
  }
}
