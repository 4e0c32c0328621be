package io.tidemark.client;

import io.tidemark.client.internal.producer.ProducerMemoryLimiter;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The future that a producer returns for one record. The producer's actor stores the result in it,
 * and an application thread then runs it as a task, which frees the record's buffer memory and
 * completes the future. Being both future and task saves an allocation per record.
 */
final class PendingSend extends CompletableFuture<RecordMetadata> implements Runnable {
  /** The pool's task that has sent the record; or 0. */
  final long caller;

  private final ProducerMemoryLimiter memory;
  private final @Nullable SendCallback counter;
  private @Nullable RecordMetadata written;
  private @Nullable Throwable failure;
  private long bytes;

  /**
   * @param counter of a transaction, which gets the result before the application
   */
  PendingSend(long caller, ProducerMemoryLimiter memory, @Nullable SendCallback counter) {
    this.caller = caller;
    this.memory = memory;
    this.counter = counter;
  }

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
    // First, so that the producer can close while a callback blocks.
    memory.release(bytes);
    if (failure == null) {
      complete(written);
    } else {
      completeExceptionally(failure);
    }
  }
}
