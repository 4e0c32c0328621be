package io.tidemark.client;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The result of a send as a future. */
final class PendingSend extends CompletableFuture<RecordMetadata> implements SendCallback {
  @Override
  public void onCompletion(@Nullable RecordMetadata written, @Nullable Throwable failure) {
    if (failure == null) {
      complete(written);
    } else {
      completeExceptionally(failure);
    }
  }
}
