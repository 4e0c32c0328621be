package io.tidemark.client;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Registers a running stream stage that commits offsets with each consumer whose offsets it
 * receives, and deregisters the stage when it stops. When a consumer's stream is cancelled, the
 * consumer can thus tell whether to wait for more commits before it leaves its group. One stage
 * sees several consumers if its source is restarted or merged.
 */
final class CommitterRegistration {
  private final List<ConsumerHandle> consumers = new ArrayList<>();
  private @Nullable ConsumerHandle lastConsumer;

  /** Registers with the offset's consumer if necessary. Only the stream may call this method. */
  @SuppressWarnings("ReferenceEquality") // Only a shortcut to avoid a lock for each record.
  void registerConsumerOf(CommittableOffset offset) {
    if (offset.consumer() != lastConsumer) {
      lastConsumer = offset.consumer();
      register(offset.consumer());
    }
  }

  private synchronized void register(ConsumerHandle handle) {
    if (!consumers.contains(handle)) {
      consumers.removeIf(it -> it.terminated().isDone());
      consumers.add(handle);
      handle.consumer().committers().add(1);
    }
  }

  /** Tells every registered consumer that this stage has stopped, and will commit nothing more. */
  synchronized void deregister() {
    consumers.forEach(it -> it.consumer().committers().add(-1));
    consumers.clear();
  }
}
