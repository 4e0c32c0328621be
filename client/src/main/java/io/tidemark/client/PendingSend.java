package io.tidemark.client;

import java.util.concurrent.CompletableFuture;

/** The result of a send as a future. */
final class PendingSend extends CompletableFuture<RecordMetadata> implements SendCallback {
  @Override
  public void onCompletion(RecordMetadata written, Throwable failure) {
    if (failure == null) {
      complete(written);
    } else {
      completeExceptionally(failure);
    }
  }
}
