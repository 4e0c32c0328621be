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
  final long callerTaskId;

  private final ProducerMemoryLimiter memory;
  private final @Nullable SendCallback transactionCallback;
  private @Nullable RecordMetadata recordMetadata;
  private @Nullable Throwable failure;
  private long bytesToRelease;

  /**
   * Creates the future for one record.
   *
   * @param transactionCallback tells the record's transaction the result before the application
   *     sees it; null outside of transactions
   */
  PendingSend(
      long callerTaskId, ProducerMemoryLimiter memory, @Nullable SendCallback transactionCallback) {
    this.callerTaskId = callerTaskId;
    this.memory = memory;
    this.transactionCallback = transactionCallback;
  }

  /**
   * Stores the record's result and reports it to the record's transaction, if any. The future is
   * completed later, by {@link #run}.
   */
  void storeResult(
      @Nullable RecordMetadata metadata, @Nullable Throwable thrown, long reservedBytes) {
    recordMetadata = metadata;
    failure = thrown;
    bytesToRelease = reservedBytes;
    if (transactionCallback != null) {
      transactionCallback.onCompletion(metadata, thrown);
    }
  }

  @Override
  public void run() {
    // Release the memory first, so that the producer can close even while a callback blocks.
    memory.release(bytesToRelease);
    if (failure == null) {
      complete(recordMetadata);
    } else {
      completeExceptionally(failure);
    }
  }
}
