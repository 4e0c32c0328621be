package io.tidemark.client.internal.producer;

import org.jspecify.annotations.Nullable;
import io.tidemark.client.internal.core.producer.SendQueueItem;
import io.tidemark.internal.protocol.TransactionalProducer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Passes records and flush requests from application threads to the producer's actor for one topic.
 * The actor is woken by a single message and then takes up to 1,000 items at a time, because an
 * actor message per record would be too expensive. If the actor stops, each remaining item is
 * handed to a rejection callback, so that no sender waits forever.
 */
public final class SendQueue {
  /** Number of items that the actor processes before other actors may use its thread. */
  private static final int MAX_AT_ONCE = 1_000;

  public static final class Flush extends SendQueueItem {
    /** Completes when all earlier records have a result. */
    public final CompletableFuture<Void> done;

    public Flush(CompletableFuture<Void> done) {
      this.done = done;
    }
  }

  /** Marks the start of a transaction, to which the following records belong. */
  public static final class Begin extends SendQueueItem {
    public final TransactionalProducer producer;

    public Begin(TransactionalProducer producer) {
      this.producer = producer;
    }
  }

  /** Marks the end of the queue after the actor has stopped. */
  private static final class End extends SendQueueItem {
    final Consumer<SendQueueItem> refuse;

    End(Consumer<SendQueueItem> refuse) {
      this.refuse = refuse;
    }
  }

  /** The newest item, linked to all earlier ones that the actor has not taken; null for none. */
  private final AtomicReference<SendQueueItem> last = new AtomicReference<>();

  /** The items that the actor has taken, oldest first. Only the actor uses it. */
  private @Nullable SendQueueItem seen;

  /** Adds an item, or rejects it if the actor has stopped. Returns whether the caller must wake the actor, because the queue was empty. */
  public boolean add(SendQueueItem item) {
    SendQueueItem before;
    do {
      before = last.get();
      if (before instanceof End end) {
        end.refuse.accept(item);
        return false;
      }
      item.linkTo(before);
    } while (!last.compareAndSet(before, item));
    return before == null;
  }

  /**
   * Processes the waiting items. The actor calls this when it is notified.
   *
   * @return whether there are more items, so that the actor must notify itself
   */
  public boolean take(Consumer<SendQueueItem> receiver) {
    if (seen == null) {
      seen = oldestFirst(last.getAndSet(null));
    }
    takeSeen(MAX_AT_ONCE, receiver);
    return seen != null;
  }

  /** Passes items that the actor has already detached from the shared list to the receiver, oldest first. */
  private void takeSeen(int most, Consumer<SendQueueItem> receiver) {
    for (int i = 0; i < most && seen != null; i++) {
      SendQueueItem item = seen;
      // If the link stayed, an old item would keep all later items in memory.
seen = item.unlink();
      receiver.accept(item);
    }
  }

  /** Reverses a list that starts with the newest item, and returns the oldest item, or null if the list is empty. */
  private static @Nullable SendQueueItem oldestFirst(@Nullable SendQueueItem youngest) {
    SendQueueItem oldest = null;
    for (SendQueueItem item = youngest; item != null; ) {
      SendQueueItem before = item.unlink(); item.linkTo(oldest);
      oldest = item;
      item = before;
    }
    return oldest;
  }

  /** Rejects all remaining and later items. The actor calls this when it stops. */
  public void end(Consumer<SendQueueItem> refuse) {
    takeSeen(Integer.MAX_VALUE, refuse);
    seen = oldestFirst(last.getAndSet(new End(refuse)));
    takeSeen(Integer.MAX_VALUE, refuse);
  }
}
