package io.tidemark.cluster.internal;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import io.tidemark.controller.actor.ControllerReplica;
import io.tidemark.journal.Storage;
import io.tidemark.protocol.PartitionId;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.replica.actor.LocalReplicas;
import io.tidemark.replica.actor.LogAccess;
import io.tidemark.replica.actor.PartitionReplica;
import io.tidemark.replica.actor.SharedThrottle;
import io.tidemark.replica.actor.TailCache;
import io.tidemark.security.RequestGate;
import io.tidemark.wire.BrokerActors;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.ReplicaMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/** Starts and finds the replicas of a node: those of partitions, and its member of the quorum. */
final class NodeReplicas {
  private static final String QUORUM_JOURNAL = "tidemark.journal.quorum";
  private static final String SNAPSHOTS = "tidemark.log-snapshot-store";

  private final ActorSystem<?> system;
  private final TidemarkSettings settings;
  private final Storage storage;
  private final KnownMetadata view;
  private final RequestGate gate;
  private final TailCache.Budget cache;
  private final LocalReplicas running = new LocalReplicas();

  /** Null before the start and after the hand-over. */
  private volatile ReplicaShards shards;

  NodeReplicas(
      ActorSystem<?> system,
      TidemarkSettings settings,
      Storage storage,
      KnownMetadata view,
      RequestGate gate) {
    this.system = system;
    this.settings = settings;
    this.storage = storage;
    this.view = view;
    this.gate = gate;
    this.cache = new TailCache.Budget(settings.tailCacheBytes());
  }

  LocalReplicas running() {
    return running;
  }

  /** The partitions that have a log on this node's disk. */
  List<PartitionId> stored() {
    try {
      return ReplicaShards.storedOn(settings.brokerId(), storage.persistenceIds());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + storage.directory().path(), e);
    }
  }

  /**
   * Sharding starts the replica if it does not run. Before sharding has started, messages are lost,
   * as on the way to a node that is down.
   */
  void tell(PartitionId partition, ReplicaMessage message) {
    ActorRef<ReplicaMessage> replica = running.find(partition);
    ReplicaShards started = shards;
    if (replica != null) {
      replica.tell(message);
    } else if (started != null) {
      started.tell(partition, settings.brokerId(), message);
    }
  }

  /** Call it after the hand-over: the shard region cannot stop while messages wait in it. */
  void stopStarting() {
    shards = null;
  }

  /** Starts sharding, and returns the behavior of this node's member of the quorum. */
  Behavior<ReplicaMessage> start(String address, ActorRef<BrokerMessage> broker) {
    PartitionReplica.Node replicas =
        new PartitionReplica.Node(
            settings.brokerId(),
            settings.replication(),
            SharedThrottle.at(settings.throttledRate(), Runtime.getRuntime().availableProcessors()),
            place(settings.journal()),
            new PeerLookup(new BrokerActors(system), view::image),
            running,
            broker,
            partition -> view.image().nameOf(partition),
            gate);
    shards =
        ReplicaShards.start(
            system, view::image, partition -> PartitionReplica.create(replicas, partition));
    return ControllerReplica.create(
        new ControllerReplica.Setup(
            new QuorumMember(
                settings.brokerId(),
                storage.directory().directoryId(),
                address,
                settings.voters(),
                settings.bootstrap()),
            settings.quorum(),
            settings.controller(),
            place(QUORUM_JOURNAL),
            () -> storage.directory().identity().clusterId().orElse(null),
            broker));
  }

  private LogAccess.Place place(String journal) {
    return new LogAccess.Place(
        journal, SNAPSHOTS, storage.eventReader(), cache, storage::diskFull, storage::freeBytes);
  }
}
