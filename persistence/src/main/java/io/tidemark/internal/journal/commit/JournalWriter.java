package io.tidemark.internal.journal.commit;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.dispatch.Trampoline;
import io.tidemark.internal.journal.commit.GroupCommit.Task;
import io.tidemark.internal.journal.log.SegmentLog;
import io.tidemark.internal.journal.log.WriteRejectedException;
import io.tidemark.internal.journal.segment.EncodedAtomicWrite;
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
import org.slf4j.Logger;

/**
 * A thread with a bounded queue that performs the local journal's disk writes, so that actors do
 * not wait for the disk. It alternates between writing all queued small writes together (group
 * commit), and at most one large write, of 128 KiB or more. Bulk traffic, such as a replica
 * catching up, therefore delays the small writes of other persistence IDs by at most one large
 * write.
 *
 * <p>While the thread is idle, a write that needs no flush can bypass the queue ({@link
 * #commitNow}). The writes of a persistence ID keep their order, and other work, such as a
 * recovery, runs after all writes submitted before it. When the queue is full, a limited number of
 * further tasks wait in an overflow queue, and fail after {@code tidemark.storage.queue.max-wait}.
 */
public final class JournalWriter {
  private static final Logger LOG = EscapingLogger.of(JournalWriter.class);

  /**
   * The tasks that the writer thread takes from the queue at one time.
   *
   * @param small small writes, committed as a group
   * @param last a large write or an action that runs after them; null if there is none
   */
  private record Round(List<Task> small, @Nullable Task last) {
    boolean isEmpty() {
      return small.isEmpty() && last == null;
    }
  }

  private final GroupCommit commit;
  private final WriteQueueLimits limits;
  private final Thread thread;

  private final Deque<Task> queue = new ArrayDeque<>();
  /** The tasks that are waiting for space in the queue, oldest first. */
  private final Deque<Task> overflow = new ArrayDeque<>();
  private final Runnable wakeUp = this::wakeUp;
  private int queuedEntries;
  private long queuedBytes;
  private boolean closed;

  /** Whether the writer's thread, or a caller of {@link #commitNow}, is using the logs. */
  private boolean busy;

  /** Creates a writer and starts its thread. */
  public JournalWriter(
      ThreadFactory threads, String name, GroupCommit commit, WriteQueueLimits limits) {
    this.commit = commit;
    this.limits = limits;
    this.thread = threads.newThread(this::run);
    thread.setName(name);
    thread.setDaemon(true);
    thread.start();
  }

  /** Queues atomic writes of one persistence ID. The result completes when all of them are stored as the flush policy requires, and fails if any of them fails. */
  public CompletionStage<Object> write(List<EncodedAtomicWrite> entries) {
    long bytes = 0;
    for (EncodedAtomicWrite entry : entries) {
      bytes += entry.size();
    }
    return submit(entries, bytes, null);
  }

  /**
   * Commits on the caller's thread if the logs are not in use and the write cannot block.
   *
   * @param committed runs after the commit, before any other task
   * @return false if the write was not attempted
   * @throws IOException as for {@link SegmentLog#append}
   */
  public boolean commitNow(List<EncodedAtomicWrite> entries, Runnable committed)
      throws IOException {
    synchronized (this) {
      if (busy || closed || !queue.isEmpty() || !commit.isQuick(entries)) {
        return false;
      }
      busy = true;
    }
    // A hanging disk must not hold back the messages that this thread has yet to send.
    Trampoline.runDeferred();
    commit.progress().stepBegins();
    try {
      commit.now(entries);
      committed.run();
      return true;
    } finally {
      commit.progress().idle();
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
    return run(() -> commit.recover(persistenceId));
  }

  /** Runs the action on the writer's thread, after all tasks that were submitted before. */
  public <T> CompletionStage<T> run(Callable<T> action) {
    @SuppressWarnings("unchecked")
    CompletionStage<T> done = (CompletionStage<T>) submit(List.of(), 0, action);
    return done;
  }

  /**
   * Adds a task to the queue, or to the overflow queue if the queue is full. Rejects the task if both are full or the writer is closed.
   *
   * @param action the work to run, or null to write the entries
   */
  private synchronized CompletionStage<Object> submit(
      List<EncodedAtomicWrite> entries, long bytes, @Nullable Callable<?> action) {
    Task task =
        new Task(
            entries,
            bytes,
            action,
            new CompletableFuture<>(),
            System.nanoTime() + limits.maxWait().toNanos());
    if (closed) {
      abandon(task, "the storage is closed");
    } else if (overflow.isEmpty() && fits(task)) {
      enqueue(task);
    } else if (overflow.size() < limits.entries()) {
      overflow.add(task);
    } else {
      abandon(task, "the journal's queue is full (tidemark.storage.queue)");
    }
    return task.done();
  }

  /** Returns whether the queue has room for the task. An empty queue accepts any task, because one that exceeds the limits could otherwise never run. */
  private boolean fits(Task task) {
    return queue.isEmpty()
        || (queuedEntries + task.entries().size() <= limits.entries()
            && queuedBytes + task.bytes() <= limits.bytes());
  }

  private void enqueue(Task task) {
    queue.add(task);
    queuedEntries += task.entries().size();
    queuedBytes += task.bytes();
    if (task.isSmall()) {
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
  public void expireHeld(long nowNanos) {
    List<Task> expired = new ArrayList<>();
    synchronized (this) {
      while (!overflow.isEmpty() && overflow.peek().deadlineNanos() - nowNanos <= 0) {
        expired.add(overflow.poll());
      }
    }
    for (Task task : expired) {
      abandon(
          task,
          "the journal's queue was full for "
              + limits.maxWait().toMillis()
              + " ms (tidemark.storage.queue); the disk is too slow for this load");
    }
  }

  /** Fails a task without running it, and returns its buffers to the pool. */
  private void abandon(Task task, String why) {
    commit.recycle(task);
    task.done().completeExceptionally(new WriteRejectedException("Write rejected: " + why));
  }

  /** Runs the writer thread's loop, until the writer is closed and its queue is empty. */
  private void run() {
    for (Round round = take(); !round.isEmpty(); round = take()) {
      if (round.last == null) {
        Runnable acknowledge = writeGroup(round.small);
        // This thread also runs the actors that pass on the acknowledgements. That saves waking
        // another thread, and their messages share one write to each socket.
        Trampoline.run(
            () -> {
              acknowledge.run();
              endRound();
            });
      } else {
        runRound(round.small, round.last);
        endRound();
      }
    }
  }

  /** Commits the small writes as one group, and then runs a single large write or other task. */
private void runRound(List<Task> smallWrites, Task finalTask) {
if (!smallWrites.isEmpty()) { writeGroup(smallWrites).run(); }
Callable<?> action = finalTask.action();
if (action != null) { commit.progress().stepBegins(); runAction(action, finalTask.done()); } else { writeGroup(List.of(finalTask)).run(); }
}

  /** Marks the writer as idle after a set of tasks, so that writes may bypass the queue again. */
  private void endRound() {
    commit.progress().idle();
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
      return commit.write(writes);
    } catch (RuntimeException | Error e) {
      LOG.error(
          "Group commit of {} writes failed, and it is unknown which of them are on disk; their persistent actors stop and must recover",
          writes.size(),
          e);
      return () -> writes.forEach(it -> it.done().completeExceptionally(e));
    }
  }

  /** Waits until there is work, and returns the tasks to run next. The result is empty once the writer is closed and its queue is drained. */
  private synchronized Round take() {
    while ((queue.isEmpty() && !closed) || busy) {
      try {
        wait();
      } catch (InterruptedException e) {
        LOG.debug("JournalWriter {} was interrupted; it runs until it is closed", thread.getName());
      }
    }
    busy = true;
    Round next = next();
    while (!overflow.isEmpty() && fits(overflow.peek())) {
      enqueue(overflow.poll());
    }
    return next;
  }

  /** Removes the tasks to run next from the queue: small writes, and at most one other task. Small writes may overtake the large writes of other logs, but never an action such as a recovery. */
  private Round next() {
    List<Task> small = new ArrayList<>();
    Task last = null;
    Set<String> waiting = new HashSet<>();
    for (Iterator<Task> inOrder = queue.iterator(); inOrder.hasNext(); ) {
      Task task = inOrder.next();
      if (last != null && (last.action() != null || task.action() != null)) {
        break;
      }
      if (task.isSmall() && !waiting.contains(task.persistenceId())) {
        small.add(task);
      } else {
        // Later writes of this persistence ID must stay queued, or they would overtake this one.
waiting.add(task.persistenceId());
        if (last != null) {
          continue;
        }
        last = task;
      }
      inOrder.remove();
      queuedEntries -= task.entries().size();
      queuedBytes -= task.bytes();
    }
    return new Round(small, last);
  }

  private static void runAction(Callable<?> action, CompletableFuture<Object> result) { try { result.complete(action.call()); } catch (Exception | Error e) { result.completeExceptionally(e);
    }
  }

  public GroupCommit commit() {
    return commit;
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
