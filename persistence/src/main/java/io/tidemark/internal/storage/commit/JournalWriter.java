package io.tidemark.internal.storage.commit;

import io.tidemark.internal.dispatch.Trampoline;
import io.tidemark.internal.storage.commit.GroupCommit.Task;
import io.tidemark.internal.storage.log.SegmentLog;
import io.tidemark.internal.storage.log.WriteRejectedException;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.text.EscapingLogger;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * A thread with a bounded queue that performs the local journal's disk writes, so that actors do
 * not wait for the disk. It alternates between writing all queued small writes together (group
 * commit), and at most one large write, of 128 KiB or more. Bulk traffic, such as a replica
 * catching up, therefore delays the small writes of other persistence IDs by at most one large
 * write.
 *
 * <p>While the thread is idle, a write that needs no flush can bypass the queue ({@link
 * #tryCommitInline}). The writes of a persistence ID keep their order, and other work, such as a
 * recovery, runs after all writes submitted before it. When the queue is full, a limited number of
 * further tasks wait in an overflow queue, and fail after {@code tidemark.storage.queue.max-wait}.
 */
public final class JournalWriter {
  private static final Logger LOG = EscapingLogger.of(JournalWriter.class);

  /**
   * The tasks that the writer thread takes from the queue at one time.
   *
   * @param smallWrites small writes, committed as a group
   * @param finalTask a large write or an action that runs after them; null if there is none
   */
  private record Round(List<Task> smallWrites, @Nullable Task finalTask) {
    boolean isEmpty() {
      return smallWrites.isEmpty() && finalTask == null;
    }
  }

  private final GroupCommit groupCommit;
  private final WriteQueueLimits limits;
  private final Thread thread;

  private final Deque<Task> queue = new ArrayDeque<>();

  /** The tasks that are waiting for space in the queue, oldest first. */
  private final Deque<Task> overflow = new ArrayDeque<>();

  private final Runnable wakeUp = this::wakeUp;
  private int queuedWrites;
  private long queuedBytes;
  private boolean closed;

  /** Whether the writer's thread, or a caller of {@link #tryCommitInline}, is using the logs. */
  private boolean busy;

  /** Creates a writer and starts its thread. */
  public JournalWriter(
      ThreadFactory threadFactory, String name, GroupCommit groupCommit, WriteQueueLimits limits) {
    this.groupCommit = groupCommit;
    this.limits = limits;
    this.thread = threadFactory.newThread(this::runLoop);
    thread.setName(name);
    thread.setDaemon(true);
    thread.start();
  }

  /**
   * Queues atomic writes of one persistence ID. The result completes when all of them are stored as
   * the flush policy requires, and fails if any of them fails.
   */
  public CompletionStage<Object> write(List<EncodedAtomicWrite> writes) {
    long bytes = 0;
    for (EncodedAtomicWrite write : writes) {
      bytes += write.sizeInBytes();
    }
    return submit(writes, bytes, null);
  }

  /**
   * Commits on the caller's thread if the logs are not in use and the write cannot block.
   *
   * @param onCommitted runs after the commit, before any other task
   * @return false if the write was not attempted
   * @throws IOException as for {@link SegmentLog#append}
   */
  public boolean tryCommitInline(List<EncodedAtomicWrite> writes, Runnable onCommitted)
      throws IOException {
    synchronized (this) {
      if (busy || closed || !queue.isEmpty() || !groupCommit.canCommitInline(writes)) {
        return false;
      }
      busy = true;
    }
    // A hanging disk must not hold back the messages that this thread has yet to send.
    Trampoline.runDeferred();
    groupCommit.diskTimer().startOperation();
    try {
      groupCommit.commitInline(writes);
      onCommitted.run();
      return true;
    } finally {
      groupCommit.diskTimer().markIdle();
      synchronized (this) {
        busy = false;
        if (!queue.isEmpty() || closed) {
          notifyAll();
        }
      }
    }
  }

  /**
   * Opens the log of the ID, unless it is open and has not failed.
   *
   * @return the highest sequence number; 0 for a log that never had entries
   */
  public CompletionStage<Long> recover(String persistenceId) {
    return execute(() -> groupCommit.recover(persistenceId));
  }

  /** Runs the action on the writer's thread, after all tasks that were submitted before. */
  public <T> CompletionStage<T> execute(Callable<T> action) {
    @SuppressWarnings("unchecked")
    CompletionStage<T> result = (CompletionStage<T>) submit(List.of(), 0, action);
    return result;
  }

  /**
   * Adds a task to the queue, or to the overflow queue if the queue is full. Rejects the task if
   * both are full or the writer is closed.
   *
   * @param action the work to run, or null to write the entries
   */
  private synchronized CompletionStage<Object> submit(
      List<EncodedAtomicWrite> writes, long bytes, @Nullable Callable<?> action) {
    Task task =
        new Task(
            writes,
            bytes,
            action,
            new CompletableFuture<>(),
            System.nanoTime() + limits.maxWait().toNanos());
    if (closed) {
      reject(task, "the storage is closed");
    } else if (overflow.isEmpty() && fitsInQueue(task)) {
      enqueue(task);
    } else if (overflow.size() < limits.maxWrites()) {
      overflow.add(task);
    } else {
      reject(task, "the journal's queue is full (tidemark.storage.queue)");
    }
    return task.result();
  }

  /**
   * Returns whether the queue has room for the task. An empty queue accepts any task, because one
   * that exceeds the limits could otherwise never run.
   */
  private boolean fitsInQueue(Task task) {
    return queue.isEmpty()
        || (queuedWrites + task.writes().size() <= limits.maxWrites()
            && queuedBytes + task.bytes() <= limits.maxBytes());
  }

  private void enqueue(Task task) {
    queue.add(task);
    queuedWrites += task.writes().size();
    queuedBytes += task.bytes();
    if (task.isSmallWrite()) {
      // The caller's thread may be about to queue writes to other logs, which can share the flush.
      Trampoline.defer(wakeUp);
    } else {
      notifyAll();
    }
  }

  private synchronized void wakeUp() {
    notifyAll();
  }

  /**
   * Fails the tasks that have waited too long in the overflow queue. Called periodically, even
   * while the disk hangs.
   */
  public void expireOverflowTasks(long nowNanos) {
    List<Task> expired = new ArrayList<>();
    synchronized (this) {
      while (!overflow.isEmpty() && overflow.peek().deadlineNanos() - nowNanos <= 0) {
        expired.add(overflow.poll());
      }
    }
    for (Task task : expired) {
      reject(
          task,
          "the journal's queue was full for "
              + limits.maxWait().toMillis()
              + " ms (tidemark.storage.queue); the disk is too slow for this load");
    }
  }

  /** Fails a task without running it, and returns its buffers to the pool. */
  private void reject(Task task, String reason) {
    groupCommit.releaseBuffers(task);
    task.result().completeExceptionally(new WriteRejectedException("Write rejected: " + reason));
  }

  /** Runs the writer thread's loop, until the writer is closed and its queue is empty. */
  private void runLoop() {
    for (Round round = awaitNextRound(); !round.isEmpty(); round = awaitNextRound()) {
      if (round.finalTask == null) {
        Runnable acknowledge = writeGroup(round.smallWrites);
        // This thread also runs the actors that pass on the acknowledgements. That saves waking
        // another thread, and their messages share one write to each socket.
        Trampoline.run(
            () -> {
              acknowledge.run();
              endRound();
            });
      } else {
        runRound(round.smallWrites, round.finalTask);
        endRound();
      }
    }
  }

  /** Commits the small writes as one group, and then runs a single large write or other task. */
  private void runRound(List<Task> smallWrites, Task finalTask) {
    if (!smallWrites.isEmpty()) {
      writeGroup(smallWrites).run();
    }
    Callable<?> action = finalTask.action();
    if (action != null) {
      groupCommit.diskTimer().startOperation();
      runAction(action, finalTask.result());
    } else {
      writeGroup(List.of(finalTask)).run();
    }
  }

  /** Marks the writer as idle after a set of tasks, so that writes may bypass the queue again. */
  private void endRound() {
    groupCommit.diskTimer().markIdle();
    synchronized (this) {
      busy = false;
    }
  }

  /**
   * Writes a group, and returns the action that completes its tasks. Catches every error, so that
   * the writer keeps running and every task completes.
   */
  private Runnable writeGroup(List<Task> writes) {
    try {
      return groupCommit.write(writes);
    } catch (RuntimeException | Error e) {
      LOG.error(
          "Group commit of {} writes failed, and it is unknown which of them are on disk; their persistent actors stop and must recover",
          writes.size(),
          e);
      return () -> writes.forEach(it -> it.result().completeExceptionally(e));
    }
  }

  /**
   * Waits until there is work, and returns the tasks to run next. The result is empty once the
   * writer is closed and its queue is drained.
   */
  private synchronized Round awaitNextRound() {
    while ((queue.isEmpty() && !closed) || busy) {
      try {
        wait();
      } catch (InterruptedException e) {
        LOG.debug("JournalWriter {} was interrupted; it runs until it is closed", thread.getName());
      }
    }
    busy = true;
    Round round = dequeueRound();
    while (!overflow.isEmpty() && fitsInQueue(overflow.peek())) {
      enqueue(overflow.poll());
    }
    return round;
  }

  /**
   * Removes the tasks to run next from the queue: small writes, and at most one other task. Small
   * writes may overtake the large writes of other logs, but never an action such as a recovery.
   */
  private Round dequeueRound() {
    List<Task> smallWrites = new ArrayList<>();
    Task finalTask = null;
    Set<String> blockedIds = new HashSet<>();
    for (Iterator<Task> tasks = queue.iterator(); tasks.hasNext(); ) {
      Task task = tasks.next();
      if (finalTask != null && (finalTask.action() != null || task.action() != null)) {
        break;
      }
      if (task.isSmallWrite() && !blockedIds.contains(task.persistenceId())) {
        smallWrites.add(task);
      } else {
        // Later writes of this persistence ID must stay queued, or they would overtake this one.
        blockedIds.add(task.persistenceId());
        if (finalTask != null) {
          continue;
        }
        finalTask = task;
      }
      tasks.remove();
      queuedWrites -= task.writes().size();
      queuedBytes -= task.bytes();
    }
    return new Round(smallWrites, finalTask);
  }

  private static void runAction(Callable<?> action, CompletableFuture<Object> result) {
    try {
      result.complete(action.call());
    } catch (Exception | Error e) {
      result.completeExceptionally(e);
    }
  }

  public GroupCommit groupCommit() {
    return groupCommit;
  }

  /** Finishes the accepted tasks, rejects new ones, and ends the thread. */
  void close() throws InterruptedException {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    thread.join();
  }
}
