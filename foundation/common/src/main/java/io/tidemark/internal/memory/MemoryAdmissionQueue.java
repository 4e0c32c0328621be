package io.tidemark.internal.memory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Applies backpressure by delaying asynchronous tasks until a {@link MemoryAccount} has room for
 * the bytes that they need. Tasks are admitted in the order of submission.
 *
 * <p>If none of this queue's tasks is running, the next one starts regardless of its size, so other
 * users of the memory cannot starve the queue. Callers must limit the number of waiting tasks. This
 * class is thread-safe.
 */
public final class MemoryAdmissionQueue {
  private record WaitingTask(long bytes, CompletableFuture<Void> admission) {}

  private final MemoryAccount memory;
  private final Executor executor;
  private final Queue<WaitingTask> waiting = new ArrayDeque<>();

  /**
   * Creates an empty queue that charges its running tasks to the account.
   *
   * @param memory an account that only this queue uses
   * @param executor starts the work that had to wait
   */
  public MemoryAdmissionQueue(MemoryAccount memory, Executor executor) {
    this.memory = memory;
    this.executor = executor;
  }

  /** Starts the work when there is room, and charges the bytes until its stage has completed. */
  public <T> CompletionStage<T> run(long bytes, Supplier<CompletionStage<T>> work) {
    return reserve(bytes)
        .thenCompose(admitted -> work.get())
        .whenComplete(
            (result, failure) ->
                release(bytes)
                    .forEach(admission -> executor.execute(() -> admission.complete(null))));
  }

  /**
   * Returns a stage that completes when the bytes have been reserved, after those of all earlier
   * tasks.
   */
  private synchronized CompletionStage<Void> reserve(long bytes) {
    if (waiting.isEmpty() && tryReserve(bytes)) {
      return CompletableFuture.completedFuture(null);
    }
    WaitingTask task = new WaitingTask(bytes, new CompletableFuture<>());
    waiting.add(task);
    return task.admission();
  }

  /**
   * Releases the bytes, and reserves memory for the waiting tasks that now fit. Returns their
   * futures, which the caller must complete outside the lock.
   */
  private synchronized List<CompletableFuture<Void>> release(long bytes) {
    memory.add(-bytes);
    List<CompletableFuture<Void>> admitted = new ArrayList<>();
    while (!waiting.isEmpty() && tryReserve(waiting.element().bytes())) {
      admitted.add(waiting.remove().admission());
    }
    return admitted;
  }

  private boolean tryReserve(long bytes) {
    boolean fits = memory.bytes() == 0 || memory.hasRoom(bytes);
    if (fits) {
      memory.add(bytes);
    }
    return fits;
  }
}
