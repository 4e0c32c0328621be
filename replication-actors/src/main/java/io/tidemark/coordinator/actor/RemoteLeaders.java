package io.tidemark.coordinator.actor;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import io.tidemark.channel.DataChannels;
import io.tidemark.common.PartitionState;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.PartitionId;
import io.tidemark.replica.actor.PeerLocator;
import io.tidemark.wire.ReplicaMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Actor refs of the leaders on other brokers to which coordinators send. Requests wait while a ref
 * is looked up, until they time out.
 */
final class RemoteLeaders {
  private record Key(int broker, PartitionId partition) {}

  private final PeerLocator locator;
  private final ActorSystem<?> system;
  private final ActorRef<ReplicaMessage.Located> answers;
  private final Map<Key, ActorRef<ReplicaMessage>> refs = new HashMap<>();
  private final Map<Key, List<ReplicaMessage.Ask>> held = new HashMap<>();

  RemoteLeaders(
      PeerLocator locator, ActorSystem<?> system, ActorRef<ReplicaMessage.Located> answers) {
    this.locator = locator;
    this.system = system;
    this.answers = answers;
  }

  void send(int broker, ReplicaMessage.Ask ask) {
    Key key = new Key(broker, ask.request().partition());
    ActorRef<ReplicaMessage> ref = refs.get(key);
    if (ref != null) {
      DataChannels.get(system).tell(ref, ask);
    } else {
      held.computeIfAbsent(key, it -> new ArrayList<>()).add(ask);
      locator.locate(key.partition(), broker, answers);
    }
  }

  void located(ReplicaMessage.Located found) {
    Key key = new Key(found.brokerId(), found.partition());
    List<ReplicaMessage.Ask> waiting = held.remove(key);
    if (waiting != null) {
      refs.put(key, found.replica());
      DataChannels.get(system).found(found.replica(), found.dataPort());
      waiting.forEach(ask -> send(key.broker(), ask));
    }
  }

  void forget(int broker, PartitionId partition) {
    refs.remove(new Key(broker, partition));
    held.remove(new Key(broker, partition));
  }

  void imageChanged(MetadataImage image) {
    refs.keySet()
        .removeIf(
            key -> {
              PartitionState state = image.partition(key.partition());
              return state == null || state.leader() != key.broker();
            });
  }
}
