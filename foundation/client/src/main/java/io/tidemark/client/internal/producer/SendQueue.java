package io.tidemark.client.internal.producer;

import io.tidemark.client.internal.core.producer.SendQueueItem;
import io.tidemark.internal.protocol.TransactionalProducer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes records and flush requests from application threads to the producer's actor for one topic.
 * The actor is woken by a single message and then takes up to 1,000 items at a time, because an
 * actor message per record would be too expensive. If the actor stops, each remaining item is
 * handed to a rejection callback, so that no sender waits forever.
 */
public final class SendQueue {
  /** Number of items that the actor processes before other actors may use its thread. */
  private static final int MAX_ITEMS_PER_DRAIN = 1_000;

  public static final class Flush extends SendQueueItem {
    /** Completes when all earlier records have a result. */
    public final CompletableFuture<Void> done;

    public Flush(CompletableFuture<Void> done) {
      this.done = done;
    }
  }

  /** Marks the start of a transaction, to which the following records belong. */
  public static final class BeginTransaction extends SendQueueItem {
    public final TransactionalProducer producer;

    public BeginTransaction(TransactionalProducer producer) {
      this.producer = producer;
    }
  }

  /** Marks the end of the queue after the actor has stopped. */
  private static final class Closed extends SendQueueItem {
    final Consumer<SendQueueItem> reject;

    Closed(Consumer<SendQueueItem> reject) {
      this.reject = reject;
    }
  }

  /** The newest item, linked to all earlier ones that the actor has not taken; null for none. */
  private final AtomicReference<SendQueueItem> newest = new AtomicReference<>();

  /** The items that the actor has taken, oldest first. Only the actor uses it. */
  private @Nullable SendQueueItem detached;

  /**
   * Adds an item, or rejects it if the actor has stopped. Returns whether the caller must wake the
   * actor, because the queue was empty.
   */
  public boolean add(SendQueueItem item) {
    SendQueueItem previous;
    do {
      previous = newest.get();
      if (previous instanceof Closed closed) {
        closed.reject.accept(item);
        return false;
      }
      item.linkTo(previous);
    } while (!newest.compareAndSet(previous, item));
    return previous == null;
  }

  /**
   * Processes the waiting items. The actor calls this when it is notified.
   *
   * @return whether there are more items, so that the actor must notify itself
   */
  public boolean drain(Consumer<SendQueueItem> receiver) {
    if (detached == null) {
      detached = reverse(newest.getAndSet(null));
    }
    drainDetached(MAX_ITEMS_PER_DRAIN, receiver);
    return detached != null;
  }

  /** Returns whether no item is waiting. Only the actor may call this method. */
  public boolean isEmpty() {
    return detached == null && newest.get() == null;
  }

  /**
   * Passes items that the actor has already detached from the shared list to the receiver, oldest
   * first.
   */
  private void drainDetached(int maxItems, Consumer<SendQueueItem> receiver) {
    for (int i = 0; i < maxItems && detached != null; i++) {
      SendQueueItem item = detached;
      // If the link stayed, an old item would keep all later items in memory.
      detached = item.unlink();
      receiver.accept(item);
    }
  }

  /**
   * Reverses a list that starts with the newest item, and returns the oldest item, or null if the
   * list is empty.
   */
  private static @Nullable SendQueueItem reverse(@Nullable SendQueueItem head) {
    SendQueueItem oldest = null;
    for (SendQueueItem item = head; item != null; ) {
      SendQueueItem previous = item.unlink();
      item.linkTo(oldest);
      oldest = item;
      item = previous;
    }
    return oldest;
  }

  /** Rejects all remaining and later items. The actor calls this when it stops. */
  public void close(Consumer<SendQueueItem> reject) {
    drainDetached(Integer.MAX_VALUE, reject);
    detached = reverse(newest.getAndSet(new Closed(reject)));
    drainDetached(Integer.MAX_VALUE, reject);
  }
}
