package io.tidemark.client;

import akka.Done;
import akka.stream.BoundedSourceQueue;
import java.util.concurrent.CompletableFuture;

/**
 * The settings of a consumer, and its connections to its stream.
 *
 * @param commitMode who commits offsets
 * @param feeds receives the partitions to read
 * @param terminated completes when the actor stops
 */
record ConsumerSetup(
    ConsumerSettings<?, ?> settings,
    Subscription subscription,
    CommitMode commitMode,
    BoundedSourceQueue<PartitionFeed> feeds,
    CompletableFuture<Done> terminated) {

  /** Returns whether a consumer needs a group, because it is a member or commits offsets. */
  static boolean usesGroup(Subscription subscription, CommitMode commitMode) {
    return commitMode != CommitMode.NONE || !(subscription instanceof Subscription.Assignment);
  }

  /** Says who commits the consumer's offsets. */
  enum CommitMode {
    NONE,
    BY_APPLICATION,
    BY_TRANSACTIONS
  }
}
