package io.tidemark.client;

import io.tidemark.client.internal.producer.ProducerMemoryLimiter;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The result of a send as a future, and the task that completes it. */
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
