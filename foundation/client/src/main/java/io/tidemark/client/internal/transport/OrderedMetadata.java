package io.tidemark.client.internal.transport;

import akka.actor.typed.ActorRef;
import io.tidemark.client.internal.core.metadata.MetadataOrder;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.metadata.MetadataOffsets;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Passes the responses that a client receives through its {@link MetadataOrder}, so that its view
 * of the metadata never goes back. All threads and actors of the client share this object.
 */
public final class OrderedMetadata {
  private final MetadataOrder order = new MetadataOrder();
  private final Supplier<CompletionStage<ControllerAnswered>> askQuorum;
  private final long originNanos = System.nanoTime();
  private final AtomicLong topicChangeCount = new AtomicLong();

  /**
   * Creates the view of a new client, which accepts any metadata.
   *
   * @param askQuorum sends a {@code ConfirmMetadataOffset} request
   */
  OrderedMetadata(Supplier<CompletionStage<ControllerAnswered>> askQuorum) {
    this.askQuorum = askQuorum;
  }

  /** Records a response's metadata offset, and returns false if the response is too old to use. */
  boolean accept(@Nullable Object response) {
    long now = System.nanoTime() - originNanos;
    if (acceptAt(response, now)) {
      return true;
    }
    maybeAskQuorum(now);
    return false;
  }

  private synchronized boolean acceptAt(@Nullable Object response, long now) {
    if (response instanceof TopicDescribed topic) {
      return topic.metadataOffset() == MetadataOffsets.NONE
          || order.accept(topic.metadataOffset(), topic.topicId(), now);
    }
    if (response instanceof TopicsListed topics) {
      return order.accept(topics.metadataOffset(), /* topicId= */ null, now);
    }
    if (response instanceof ControllerAnswered answered) {
      order.recordChange(answered.metadataOffset());
    }
    return true;
  }

  private void maybeAskQuorum(long now) {
    OptionalLong offsetToConfirm;
    synchronized (this) {
      offsetToConfirm = order.pollOffsetToConfirm(now);
    }
    offsetToConfirm.ifPresent(
        offset -> askQuorum.get().thenAccept(answered -> handleConfirmation(offset, answered)));
  }

  private synchronized void handleConfirmation(long offsetToConfirm, ControllerAnswered answered) {
    if (answered.response().error() == ErrorCode.NONE) {
      order.handleConfirmation(offsetToConfirm, answered.metadataOffset());
    }
  }

  /**
   * Sends an accepted description to an actor, unless a newer one has overtaken it on another
   * thread. The lock makes the order in the actor's mailbox that of the offsets.
   */
  synchronized void deliver(TopicDescribed topic, ActorRef<TopicDescribed> receiver) {
    if (topic.metadataOffset() == MetadataOffsets.NONE || !isOutdated(topic.metadataOffset())) {
      receiver.tell(topic);
    }
  }

  /** Returns whether the client has seen newer metadata than that at this offset. */
  public synchronized boolean isOutdated(long metadataOffset) {
    return order.isOutdated(metadataOffset);
  }

  /** Makes the client's producers look up a topic that it has just changed before they use it. */
  public synchronized void recordTopicChange(String topic) {
    order.recordTopicChange(topic);
    topicChangeCount.incrementAndGet();
  }

  /** Makes the client's producers refresh a topic's settings, without holding records back. */
  public synchronized void recordSettingsChange(String topic) {
    order.recordSettingsChange(topic);
    topicChangeCount.incrementAndGet();
  }

  /**
   * Returns how often the client has changed a topic or its settings. This takes no lock, so a
   * producer can check for each record whether it must call {@link #hasChangedSince}.
   */
  public long topicChangeCount() {
    return topicChangeCount.get();
  }

  /** Returns whether metadata at this offset may lack a {@link #recordTopicChange topic change}. */
  public synchronized boolean hasChangedSince(String topic, long metadataOffset) {
    return metadataOffset != MetadataOffsets.NONE && order.hasChangedSince(topic, metadataOffset);
  }

  /** Returns whether metadata at this offset may lack the client's change of a topic's settings. */
  public synchronized boolean haveSettingsChangedSince(String topic, long metadataOffset) {
    return metadataOffset != MetadataOffsets.NONE
        && order.haveSettingsChangedSince(topic, metadataOffset);
  }

  /** Keeps the client's producers and readers away from a topic that it has just deleted. */
  public synchronized void recordDeletion(UUID topicId) {
    order.recordDeletion(topicId);
  }

  synchronized boolean isWaitingForBrokers() {
    return order.isWaitingForBrokers();
  }

  synchronized boolean isDeleted(UUID topicId) {
    return order.isDeleted(topicId);
  }
}
