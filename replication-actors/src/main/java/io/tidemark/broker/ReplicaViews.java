package io.tidemark.broker;

import io.tidemark.common.PartitionState;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.Topic;
import io.tidemark.metadata.TopicConfig;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.TopicName;
import io.tidemark.replica.PartitionView;
import io.tidemark.replica.PartitionView.Peer;
import io.tidemark.replica.TopicRules;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks which metadata each of this broker's replicas needs and has confirmed, and which replicas
 * must be removed. A pure core.
 */
final class ReplicaViews {
  /** Unconfirmed metadata is sent again after this time. */
  static final long RESEND_NANOS = 1_000_000_000;

  private record SentView(PartitionView view, long at, boolean confirmed) {}

  private final int self;
  private final Map<PartitionId, SentView> sentViews = new HashMap<>();

  /** Replicas with data on the disk at the start, and those started since. */
  private final Set<PartitionId> stored;

  private final Set<PartitionId> started = new HashSet<>();

  /** The replicas to remove, with the time of the last request. */
  private final Map<PartitionId, Long> removing = new HashMap<>();

  /** Those of them whose logs are being deleted. This ends before the replica may start again. */
  private final Set<PartitionId> erasing = new HashSet<>();

  private MetadataImage seenForRemoval;
  private long newestOffset;

  /**
   * The last image that was processed completely. Only unconfirmed metadata must be sent again for
   * it.
   */
  private MetadataImage seen;

  private long lookAgainAt;

  /**
   * @param stored replicas with data on this broker's disk
   */
  ReplicaViews(int self, Collection<PartitionId> stored) {
    this.self = self;
    this.stored = new HashSet<>(stored);
  }

  /**
   * Returns the metadata to send now, new or unconfirmed. Returns nothing until the image contains
   * this broker's incarnation: an older image may show this broker as a leader in an epoch of an
   * earlier incarnation.
   */
  Map<PartitionId, PartitionView> due(MetadataImage image, long brokerEpoch, long now) {
    if (!isCurrent(image, brokerEpoch) || (image == seen && now < lookAgainAt)) {
      return Map.of();
    }
    seen = image;
    lookAgainAt = Long.MAX_VALUE;
    Map<PartitionId, PartitionView> due = new HashMap<>();
    for (PartitionId partition : image.partitionsOn(self)) {
      PartitionView view = viewOf(image, partition, brokerEpoch);
      SentView before = sentViews.get(partition);
      boolean isNews = before == null || !before.view().equals(view);
      if (isNews || (!before.confirmed() && now - before.at() >= RESEND_NANOS)) {
        sentViews.put(partition, new SentView(view, now, false));
        started.add(partition);
        due.put(partition, view);
      }
      if (!sentViews.get(partition).confirmed()) {
        lookAgainAt = Math.min(lookAgainAt, sentViews.get(partition).at() + RESEND_NANOS);
      }
    }
    return due;
  }

  /**
   * The replicas that are no longer assigned to this broker and must be deleted. Data of topics
   * that this cluster has never had is kept, because the disk may come from another cluster by
   * mistake.
   */
  List<PartitionId> obsolete(MetadataImage image, long brokerEpoch, long now) {
    if (!isCurrent(image, brokerEpoch)) {
      return List.of();
    }
    if (image != seenForRemoval) {
      seenForRemoval = image;
      removing.keySet().removeIf(it -> isAssigned(image, it) && !erasing.contains(it));
      started.stream().filter(it -> !isAssigned(image, it)).forEach(this::remove);
      stored.stream()
          .filter(it -> image.topicsById().containsKey(it.topicId()) || image.isDeleted(it))
          .filter(it -> !isAssigned(image, it))
          .forEach(this::remove);
      started.removeAll(removing.keySet());
      stored.removeAll(removing.keySet());
    }
    List<PartitionId> due = new ArrayList<>();
    for (Map.Entry<PartitionId, Long> entry : removing.entrySet()) {
      if (now >= entry.getValue()) {
        entry.setValue(now + RESEND_NANOS);
        due.add(entry.getKey());
      }
    }
    return due;
  }

  /**
   * Returns whether the metadata contains this incarnation and is not older than what this broker
   * has already seen. A quorum member that restarts begins with older metadata; a partition that is
   * missing there may still exist.
   */
  boolean isCurrent(MetadataImage image, long brokerEpoch) {
    Broker me = image.brokers().get(self);
    if (me == null || me.epoch() != brokerEpoch || image.nextOffset() < newestOffset) {
      return false;
    }
    newestOffset = image.nextOffset();
    return true;
  }

  private void remove(PartitionId partition) {
    sentViews.remove(partition);
    removing.putIfAbsent(partition, Long.MIN_VALUE);
  }

  private boolean isAssigned(MetadataImage image, PartitionId partition) {
    PartitionState state = image.partition(partition);
    return state != null && state.replicas().contains(self);
  }

  /** The replica has stopped. Returns whether the deletion of its log begins now. */
  boolean stopped(PartitionId partition) {
    return removing.containsKey(partition) && erasing.add(partition);
  }

  boolean isErasing(PartitionId partition) {
    return erasing.contains(partition);
  }

  void removed(PartitionId partition) {
    removing.remove(partition);
    erasing.remove(partition);
  }

  private PartitionView viewOf(MetadataImage image, PartitionId partition, long brokerEpoch) {
    PartitionState state = image.partition(partition);
    Topic topic = image.topicsById().get(partition.topicId());
    TopicConfig config = topic.config();
    Map<Integer, Peer> peers = new HashMap<>();
    for (int replica : state.replicas()) {
      Broker broker = image.brokers().get(replica);
      if (replica != self && broker != null) {
        boolean eligible = broker.eligible() && !state.offline().contains(replica);
        peers.put(replica, new Peer(broker.epoch(), eligible, broker.rack()));
      }
    }
    return new PartitionView(
        partition,
        state,
        brokerEpoch,
        image.brokers().get(self).rack(),
        new TopicRules(
            config.minInsyncReplicas(),
            maxBatchBytes(image, config),
            config.retentionBytes(),
            config.retentionMs(),
            config.timestamps(),
            TopicName.isInternal(topic.name()),
            config.compaction()),
        peers);
  }

  /**
   * Limits the size of batches to what the transport of every broker accepts, because larger ones
   * could not be replicated.
   */
  static int maxBatchBytes(MetadataImage image, TopicConfig config) {
    return Math.min(config.maxMessageBytes(), image.maxBatchBytes());
  }

  void confirmed(PartitionId partition, PartitionView view) {
    SentView before = sentViews.get(partition);
    if (before != null && before.view().equals(view)) {
      sentViews.put(partition, new SentView(view, before.at(), true));
    }
  }

  void forget(PartitionId partition) {
    sentViews.remove(partition);
    seen = null;
  }

  Iterable<PartitionId> started() {
    return sentViews.keySet();
  }
}
