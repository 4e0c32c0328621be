package io.tidemark.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One run of a stage that {@code ActiveCommitterCount} counts. It may outlive many consumers. */
final class CommitterRegistration {
  private final List<ConsumerHandle> consumers = new ArrayList<>();
  private @Nullable ConsumerHandle last;

  /** For the stream's thread. */
  @SuppressWarnings("ReferenceEquality") // Only a short cut, which runs for each record.
  void received(CommittableOffset offset) {
    if (offset.consumer() != last) {
      last = offset.consumer();
      join(offset.consumer());
    }
  }

  private synchronized void join(ConsumerHandle handle) {
    if (!consumers.contains(handle)) {
      consumers.removeIf(it -> it.ended().isDone());
      consumers.add(handle);
      handle.consumer().committers().add(1);
    }
  }

  synchronized void ended() {
    consumers.forEach(it -> it.consumer().committers().add(-1));
    consumers.clear();
  }
}
