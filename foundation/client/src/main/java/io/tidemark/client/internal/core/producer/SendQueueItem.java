package io.tidemark.client.internal.core.producer;

/**
 * An element of the {@code SendQueue}, through which application threads pass records and flushes
 * to a producer's actor. Each item is its own linked-list node, which saves an allocation per
 * record.
 */
public abstract class SendQueueItem {
  /** Only the queue uses it. An item can be in only one queue, and only once. */
  public SendQueueItem next;
}
