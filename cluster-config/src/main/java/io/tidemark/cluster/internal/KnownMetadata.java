package io.tidemark.cluster.internal;

import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.Topic;
import io.tidemark.protocol.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** What a node knows of its cluster: the newest metadata and the active controller. Thread-safe. */
final class KnownMetadata {
  private final int brokerId;
  private final UUID incarnation;
  private final List<NodeObserver> observers = new ArrayList<>();

  /** The shard coordinator reads it when it runs here. */
  private volatile MetadataImage image = MetadataImage.EMPTY;

  private volatile String controllerAddress;

  KnownMetadata(int brokerId, UUID incarnation) {
    this.brokerId = brokerId;
    this.incarnation = incarnation;
  }

  MetadataImage image() {
    return image;
  }

  /** Null while the quorum's leader is not known. */
  String controllerAddress() {
    return controllerAddress;
  }

  void controllerMoved(String address) {
    controllerAddress = address;
  }

  void imageChanged(MetadataImage newer) {
    synchronized (observers) {
      image = newer;
      observers.forEach(observer -> observer.metadataChanged(newer));
    }
  }

  void processEnded(UUID ended) {
    synchronized (observers) {
      observers.forEach(observer -> observer.processEnded(ended));
    }
  }

  void observe(NodeObserver observer) {
    synchronized (observers) {
      observers.add(observer);
      observer.metadataChanged(image);
    }
  }

  boolean isReady() {
    MetadataImage known = image;
    return controllerAddress != null
        && isRegistered(known)
        && !known.brokers().get(brokerId).fenced();
  }

  /** Whether that metadata has this run of the node. */
  boolean isRegistered(MetadataImage metadata) {
    Broker self = metadata.brokers().get(brokerId);
    return self != null && self.incarnation().equals(incarnation);
  }

  String topicOf(PartitionId partition) {
    Topic topic = image.topicsById().get(partition.topicId());
    return topic == null ? "" : topic.name();
  }

  /** The other brokers whose processes can be watched, by id. */
  Map<Integer, Liveness.Peer> peersIn(MetadataImage metadata) {
    Map<Integer, Liveness.Peer> peers = new HashMap<>();
    for (Broker broker : metadata.brokers().values()) {
      if (broker.id() != brokerId && broker.livenessPort() > 0) {
        peers.put(
            broker.id(),
            new Liveness.Peer(broker.incarnation(), broker.host(), broker.livenessPort()));
      }
    }
    return peers;
  }
}
