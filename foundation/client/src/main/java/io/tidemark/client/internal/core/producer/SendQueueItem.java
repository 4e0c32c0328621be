package io.tidemark.client.internal.core.producer;

import org.jspecify.annotations.Nullable;

/**
 * An element of the {@code SendQueue}, through which application threads pass records and flushes
 * to a producer's actor. Each item is its own linked-list node, which saves an allocation per
 * record.
 */
public abstract class SendQueueItem {
  /** The next item in the list. There is only one link, so an item must not be queued twice. */
  private @Nullable SendQueueItem next;

  /** Sets the item that follows this one. Only the queue may call this method. */
  public final void linkTo(@Nullable SendQueueItem item) {
    next = item;
  }

  /** Clears the link, and returns the item that followed this one, if any. */
  public final @Nullable SendQueueItem unlink() {
    SendQueueItem item = next;
    next = null;
    return item;
  }
}
