package io.tidemark.client.internal.core.producer;

/**
 * A record or a flush on its way to a producer. It is its own node in the queue, which saves an
 * object for each record.
 */
public abstract class SendQueueItem {
  /** Only the queue uses it. An item can be in only one queue, and only once. */
  public SendQueueItem next;
}
