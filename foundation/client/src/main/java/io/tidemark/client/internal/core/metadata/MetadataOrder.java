package io.tidemark.client.internal.core.metadata;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.LinkedHashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a broker's metadata is recent enough for a client. Each broker applies the
 * metadata log at its own pace, and one that is cut off from the quorum keeps serving what it last
 * knew. A client that believed every broker would move back and forth between a deleted topic and
 * its successor. Every response therefore says how much of the metadata log it reflects.
 *
 * <p>Invariant: accepted metadata is at least as new as all metadata that was accepted before, and
 * as every change that the client has made. Producers, readers and sessions rely on this, and do
 * not compare epochs or partition counts themselves.
 *
 * <p>The only exception is a metadata log that has really become shorter, as after a restore. No
 * broker could satisfy the client then. So if all responses are too old for a while, the client
 * asks the quorum where the log ends, and continues from there. This class is not thread-safe.
 */
public final class MetadataOrder {
  /** How long all metadata must be too old before the client asks the quorum, or asks it again. */
  static final long CONFIRM_AFTER_NANOS = SECONDS.toNanos(2);

  private static final int MAX_TOPICS = 1_000;

  /** The IDs of the last topics that this client has deleted, oldest first. */
  private final Set<UUID> deletedTopics = new LinkedHashSet<>();

  private final TopicChanges topicChanges = new TopicChanges(MAX_TOPICS);
  private final TopicChanges settingsChanges = new TopicChanges(MAX_TOPICS);

  private long knownOffset;

  /** When the quorum is asked next; {@code NEVER} while the latest response was accepted. */
  private long confirmAt = NEVER;

  /** Returns whether the client has already seen newer metadata than that at this offset. */
  public boolean isOutdated(long metadataOffset) {
    return metadataOffset < knownOffset;
  }

  /**
   * Returns whether the client may use a broker's metadata. If so, older metadata is rejected from
   * now on.
   *
   * @param topicId the topic that the metadata describes, if any
   */
  public boolean accept(long metadataOffset, @Nullable UUID topicId, long now) {
    if (isOutdated(metadataOffset)) {
      confirmAt = Math.min(confirmAt, now + CONFIRM_AFTER_NANOS);
      return false;
    }
    knownOffset = metadataOffset;
    confirmAt = NEVER;
    // A restore can bring back a topic that this client has deleted.
    deletedTopics.remove(topicId);
    return true;
  }

  /**
   * Requires later metadata to include a change that the controller has committed below this
   * offset.
   */
  public void recordChange(long metadataOffset) {
    knownOffset = Math.max(knownOffset, metadataOffset);
  }

  /**
   * Records that this client has created or deleted a topic, or added partitions. Call {@link
   * #recordChange} first.
   */
  public void recordTopicChange(String topic) {
    topicChanges.add(topic, knownOffset);
  }

  /** Returns whether metadata at this offset may lack a {@link #recordTopicChange topic change}. */
  public boolean hasChangedSince(String topic, long metadataOffset) {
    return topicChanges.hasChangedSince(topic, metadataOffset);
  }

  /** Records that this client has changed a topic's settings. Call {@link #recordChange} first. */
  public void recordSettingsChange(String topic) {
    settingsChanges.add(topic, knownOffset);
  }

  /** Returns whether metadata at this offset may lack the client's change of a topic's settings. */
  public boolean haveSettingsChangedSince(String topic, long metadataOffset) {
    return settingsChanges.hasChangedSince(topic, metadataOffset);
  }

  /** Records that this client has deleted a topic. Call {@link #recordChange} first. */
  public void recordDeletion(UUID topicId) {
    deletedTopics.add(topicId);
    if (deletedTopics.size() > MAX_TOPICS) {
      deletedTopics.remove(deletedTopics.iterator().next());
    }
  }

  /**
   * Returns whether this client has deleted the topic. Its running producers and readers may still
   * know the topic's leader, which may not have heard of the deletion either.
   */
  public boolean isDeleted(UUID topicId) {
    return deletedTopics.contains(topicId);
  }

  /** Returns whether the latest metadata that the client has received was too old. */
  public boolean isWaitingForBrokers() {
    return confirmAt != NEVER;
  }

  /**
   * Returns the offset that no broker seems to have, if it is time to ask the quorum about it. Call
   * this after a rejection, and pass the result to {@link #handleConfirmation}.
   */
  public OptionalLong pollOffsetToConfirm(long now) {
    if (now < confirmAt) {
      return OptionalLong.empty();
    }
    confirmAt = now + CONFIRM_AFTER_NANOS;
    return OptionalLong.of(knownOffset);
  }

  /**
   * Continues at the end of the metadata log if that is below an offset which the client knew
   * before it asked. Only the loss of committed metadata can cause that.
   *
   * @param committedOffset the end of the committed log, as a majority of the voters has confirmed
   */
  public void handleConfirmation(long offsetToConfirm, long committedOffset) {
    // If the client has moved on since it asked, this response is itself outdated.
    if (knownOffset == offsetToConfirm) {
      knownOffset = Math.min(knownOffset, committedOffset);
      topicChanges.truncateTo(knownOffset);
      settingsChanges.truncateTo(knownOffset);
    }
  }
}
