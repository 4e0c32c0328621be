package io.tidemark.client.internal;

import akka.actor.typed.ActorRef;
import io.tidemark.channel.DataChannels;
import io.tidemark.protocol.PartitionId;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.BrokerMessage.TopicDescribed;
import io.tidemark.wire.ReplicaMessage;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Actor refs of the replicas that a client uses, by broker and partition. Each ref is looked up
 * once. Messages wait in order until it is found.
 */
public final class ReplicaRefs {
  /**
   * Enough for a producer, which has at most five batches in flight, and for a reader, which has
   * one fetch.
   */
  private static final int MAX_HELD = 16;

  private record Key(int broker, PartitionId partition) {}

  private static final class Replica {
    private ActorRef<ReplicaMessage> ref;
    private final Deque<ReplicaMessage.Ask> held = new ArrayDeque<>();
  }

  private final ClusterNodes nodes;
  private final DataChannels channels;
  private final ActorRef<ReplicaMessage.Located> answers;
  private final Map<Key, Replica> replicas = new HashMap<>();
  private final Map<Integer, Integer> leaderEpochs = new HashMap<>();
  private Map<Integer, String> brokers = Map.of();

  public ReplicaRefs(
      ClusterNodes nodes, DataChannels channels, ActorRef<ReplicaMessage.Located> answers) {
    this.channels = channels;
    this.nodes = nodes;
    this.answers = answers;
  }

  /**
   * Drops refs when a partition has a newer leader epoch, because its replicas may have restarted.
   * Outdated metadata is ignored. Waiting messages keep waiting for the new refs.
   */
  public void described(TopicDescribed topic) {
    brokers = topic.brokers();
    for (int i = 0; i < topic.partitions().size(); i++) {
      int partition = i;
      int epoch = topic.partitions().get(i).leaderEpoch();
      if (epoch > leaderEpochs.getOrDefault(partition, -1)) {
        leaderEpochs.put(partition, epoch);
        replicas.forEach(
            (key, replica) -> {
              if (key.partition().partition() == partition) {
                replica.ref = null;
              }
            });
      }
    }
  }

  public void send(int broker, PartitionId partition, ReplicaMessage.Ask message) {
    String address = brokers.get(broker);
    if (address != null && nodes.transport().tellReplica(address, message)) {
      return;
    }
    Replica replica = replicas.computeIfAbsent(new Key(broker, partition), key -> new Replica());
    if (replica.ref != null) {
      channels.tell(replica.ref, message);
      return;
    }
    if (replica.held.size() < MAX_HELD) {
      replica.held.add(message);
    }
    find(broker, partition);
  }

  private void find(int broker, PartitionId partition) {
    String address = brokers.get(broker);
    Deque<ReplicaMessage.Ask> held = replicas.get(new Key(broker, partition)).held;
    // They may have waited only for the broker's address.
    if (address != null && !held.removeIf(it -> nodes.transport().tellReplica(address, it))) {
      nodes.tell(address, new BrokerMessage.FindReplica(partition, broker, answers));
    }
  }

  /** Repeats the look-ups that messages are waiting for. */
  public void findWaiting() {
    replicas.forEach(
        (key, replica) -> {
          if (!replica.held.isEmpty()) {
            find(key.broker(), key.partition());
          }
        });
  }

  public void located(ReplicaMessage.Located located) {
    Replica replica = replicas.get(new Key(located.brokerId(), located.partition()));
    if (replica != null) {
      replica.ref = located.replica();
      channels.found(replica.ref, located.dataPort());
      replica.held.forEach(message -> channels.tell(replica.ref, message));
      replica.held.clear();
    }
  }

  public void forget(int broker, PartitionId partition) {
    Replica replica = replicas.get(new Key(broker, partition));
    if (replica != null) {
      replica.ref = null;
    }
  }
}
