package io.tidemark.client;

import io.tidemark.client.internal.producer.ProducerMemoryLimiter;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The future that a producer returns for one record. The producer's actor stores the result in it,
 * and the thread pool for application callbacks then runs it as a task, which frees the record's
 * buffer memory and completes the future. Being both future and task saves an allocation per
 * record.
 */
final class PendingSend extends CompletableFuture<RecordMetadata> implements Runnable {
  /** The ID of the callback pool's task that sent the record, or 0 if the sender ran elsewhere. */
  final long caller;

  private final ProducerMemoryLimiter memory;
  private final @Nullable SendCallback counter;
  private @Nullable RecordMetadata written;
  private @Nullable Throwable failure;
  private long bytes;

  /**
   * Creates the future for one record.
   *
   * @param counter tells the record's transaction the result before the application sees it; null
   *     outside of transactions
   */
  PendingSend(long caller, ProducerMemoryLimiter memory, @Nullable SendCallback counter) {
    this.caller = caller;
    this.memory = memory;
    this.counter = counter;
  }

  /** Stores the record's result and reports it to the record's transaction, if any. The future is completed later, by {@link #run}. */
  void settle(@Nullable RecordMetadata metadata, @Nullable Throwable thrown, long reservedBytes) {
    written = metadata;
    failure = thrown;
    bytes = reservedBytes;
    if (counter != null) {
      counter.onCompletion(metadata, thrown);
    }
  }

  @Override
  public void run() {
    // Release the memory first, so that the producer can close even while a callback blocks.
    memory.release(bytes);
    if (failure == null) {
      complete(written);
    } else {
      completeExceptionally(failure);
    }
  }
}
