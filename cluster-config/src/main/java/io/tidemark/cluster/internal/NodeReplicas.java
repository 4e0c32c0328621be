package io.tidemark.cluster.internal;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import io.tidemark.backup.actor.BackupActor;
import io.tidemark.backup.actor.BackupStores;
import io.tidemark.channel.DataChannels;
import io.tidemark.controller.actor.ControllerReplica;
import io.tidemark.journal.Storage;
import io.tidemark.memory.NodeMemory;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.RuntimeSettings;
import io.tidemark.protocol.PartitionId;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.replica.actor.LocalReplicas;
import io.tidemark.replica.actor.LogAccess;
import io.tidemark.replica.actor.NodeArchive;
import io.tidemark.replica.actor.PartitionReplica;
import io.tidemark.replica.actor.SharedThrottle;
import io.tidemark.replica.actor.TailCache;
import io.tidemark.replication.Throttle;
import io.tidemark.security.RequestGate;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.ReplicaMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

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
  private final Throttle throttle;
  private final LocalReplicas running = new LocalReplicas();
  private final PeerRequests peers;
  private final TieredRecordsCheck tiered;

  /** Null without an object store. */
  private final NodeArchive archive;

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
    this.peers = new PeerRequests(DataChannels.get(system), running, view::image, gate);
    NodeStore store = new NodeStore(system, settings, view);
    this.archive = store.archive();
    this.tiered = store.tiered();
    this.cache = new TailCache.Budget(NodeMemory.of(system));
    this.throttle =
        SharedThrottle.at(
            settings.throttledRate(),
            Runtime.getRuntime().availableProcessors(),
            NodeMemory.of(system));
  }

  PeerRequests peers() {
    return peers;
  }

  /** Null without an object store. */
  NodeArchive archive() {
    return archive;
  }

  LocalReplicas running() {
    return running;
  }

  /** A rate that an operator sets at run time replaces those of the node's settings. */
  void limitBy(RuntimeSettings changed) {
    Optional<Long> receiving = changed.rate(settings.brokerId(), RuntimeSettings.FOLLOWER_RATE);
    throttle
        .toFollowers()
        .setRate(
            changed
                .rate(settings.brokerId(), RuntimeSettings.LEADER_RATE)
                .orElse(settings.throttledRate()));
    throttle.fromLeaders().setRate(receiving.orElse(settings.throttledRate()));
    throttle.moves().setRate(receiving.orElse(settings.moveRate()));
  }

  /** Whether each replica of this node runs, and has recovered its log. */
  boolean haveStarted(MetadataImage image) {
    return image.partitionsOn(settings.brokerId()).stream()
        .allMatch(it -> running.status(it, null, false).endOffset() >= 0);
  }

  boolean findTieredRecords(MetadataImage image) {
    return tiered.hasPassed(
        image,
        image.partitionsOn(settings.brokerId()).stream()
            .map(it -> running.status(it, null, false))
            .toList());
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
  Behavior<ReplicaMessage> start(
      String address, NodeDirectory directory, ActorRef<BrokerMessage> broker) {
    BackupStores stores =
        new BackupStores(
            archive == null ? null : archive.store(),
            system.settings().config(),
            system.classicSystem().dispatchers().lookup("tidemark.read-ahead-dispatcher"));
    system.getWhenTerminated().thenRun(stores::close);
    BackupActor.Setup backups =
        new BackupActor.Setup(settings.backup(), stores, peers, view.process());
    PartitionReplica.Node replicas =
        new PartitionReplica.Node(
            settings.brokerId(),
            settings.replication(),
            throttle,
            place(settings.journal()),
            peers,
            running,
            broker,
            partition -> view.image().nameOf(partition),
            gate,
            archive,
            stores);
    shards =
        ReplicaShards.start(
            system, view::image, partition -> PartitionReplica.create(replicas, partition));
    UUID directoryId = storage.directory().directoryId();
    return ControllerReplica.create(
        new ControllerReplica.Setup(
            new QuorumMember(
                settings.brokerId(), directoryId, address, settings.voters(), settings.bootstrap()),
            settings.quorum(),
            settings.controller(),
            place(QUORUM_JOURNAL),
            directory,
            broker,
            (voters, image) -> {
              view.votersChanged(voters, image, directoryId);
              directory.checkVote(voters, settings.brokerId());
            },
            controller -> BackupActor.create(backups, controller)));
  }

  private LogAccess.Place place(String journal) {
    return new LogAccess.Place(
        journal, SNAPSHOTS, storage.eventReader(), cache, storage::diskFull, storage::freeBytes);
  }
}
