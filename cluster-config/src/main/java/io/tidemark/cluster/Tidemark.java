package io.tidemark.cluster;

import akka.actor.Address;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.Props;
import akka.cluster.UniqueAddress;
import akka.cluster.typed.Cluster;
import com.typesafe.config.Config;
import io.tidemark.broker.AclAuthorizer;
import io.tidemark.broker.BrokerApi;
import io.tidemark.broker.actor.BrokerNode;
import io.tidemark.broker.actor.LocalBroker;
import io.tidemark.channel.Connections;
import io.tidemark.channel.DataChannels;
import io.tidemark.channel.Proxies;
import io.tidemark.client.TidemarkClient;
import io.tidemark.common.StorageException;
import io.tidemark.controller.actor.ControllerReplica;
import io.tidemark.journal.Storage;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.metadata.Topic;
import io.tidemark.protocol.ControllerRequest.RegisterBroker;
import io.tidemark.protocol.PartitionId;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.replica.actor.LocalReplicas;
import io.tidemark.replica.actor.LogAccess;
import io.tidemark.replica.actor.PartitionReplica;
import io.tidemark.replica.actor.TailCache;
import io.tidemark.replication.Throttle;
import io.tidemark.security.Quotas;
import io.tidemark.security.RequestCount;
import io.tidemark.security.RequestGate;
import io.tidemark.security.SecuritySettings;
import io.tidemark.wire.BrokerActors;
import io.tidemark.wire.BrokerMessage;
import io.tidemark.wire.ReplicaMessage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tidemark in an actor system. The first {@link #get} starts a node: a broker, and a member of the
 * controller quorum. The system must be a member of an Akka cluster, or join one soon.
 *
 * <p>During an orderly shutdown, other nodes take over this node's leaderships first.
 */
public final class Tidemark implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(Tidemark.class);
  private static final String QUORUM_JOURNAL = "tidemark.journal.quorum";
  private static final String SNAPSHOTS = "tidemark.log-snapshot-store";

  /** Gets news of the cluster's nodes, on threads that it must not block. */
  public interface NodeObserver {
    /** Newer committed metadata. */
    void metadataChanged(MetadataImage metadata);

    /** The process of this incarnation of a broker has ended. */
    void processEnded(UUID incarnation);
  }

  private static final class Id extends ExtensionId<Tidemark> {
    private static final Id INSTANCE = new Id();

    @Override
    public Tidemark createExtension(ActorSystem<?> system) {
      try {
        return new Tidemark(system);
      } catch (RuntimeException | Error e) {
        // Otherwise it could join the Akka cluster, and the other nodes would rely on it.
        CoordinatedShutdown.get(system).runAll(new StartFailed());
        system.terminate();
        throw e;
      }
    }
  }

  private final ActorSystem<?> system;
  private final TidemarkSettings settings;
  private final Storage storage;
  private final TailCache.Budget cache;
  private final String address;
  private final Liveness liveness;

  private final ClientPorts clientPorts;

  private final ActorRef<TidemarkNode.Command> node;
  private final TidemarkClient client;

  /** The newest metadata of this node. The shard coordinator reads it when it runs here. */
  private volatile MetadataImage image = MetadataImage.EMPTY;

  /** Null again after the hand-over: the shard region cannot stop while messages wait in it. */
  private volatile ReplicaShards shards;

  /** Null while the quorum's leader is not known. */
  private volatile String controllerAddress;

  private final UUID incarnation;
  private final LocalReplicas running = new LocalReplicas();
  private final RequestGate gate;
  private final BrokerApi broker;
  private final List<NodeObserver> observers = new ArrayList<>();
  private final CompletableFuture<String> refusal = new CompletableFuture<>();
  private final Failovers failovers = new Failovers();
  private final CompletableFuture<Void> registered = new CompletableFuture<>();

  /**
   * Returns the system's node, and starts it at the first call. When the start fails, the actor
   * system is terminated, so that no half-started process stays.
   *
   * @throws IllegalArgumentException when a setting is wrong; names path, value and what is allowed
   * @throws IllegalStateException when the controller quorum's log was removed from the directory
   */
  public static Tidemark get(ActorSystem<?> system) {
    return Id.INSTANCE.apply(system);
  }

  /**
   * Checks the settings of a node, its storage and its clients, before there is an actor system.
   *
   * @throws IllegalArgumentException when one is wrong; names path, value and what is allowed
   */
  public static TidemarkSettings checkSettings(Config config) {
    TidemarkClient.checkSettings(config);
    TidemarkSettings settings = TidemarkSettings.from(config);
    DataChannels.checkSettings(config);
    Connections.checkSettings(config);
    new Quotas(config);
    SecuritySettings.from(config).checkExposure(config);
    try {
      Storage.checkSettings(config);
    } catch (StorageException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    return settings;
  }

  private Tidemark(ActorSystem<?> system) {
    this.system = system;
    this.settings = checkSettings(system.settings().config());
    settings.warnings().forEach(LOG::warn);
    SecuritySettings security = SecuritySettings.from(system.settings().config());
    security.checkExposure(system.settings().config()).forEach(LOG::warn);
    this.gate = new RequestGate(new AclAuthorizer(security, () -> image), this::topicOf);
    this.storage = Storage.get(system);
    List<PartitionId> lost = LostReplicas.in(storage, settings.brokerId());
    this.cache = new TailCache.Budget(settings.tailCacheBytes());
    UniqueAddress unique = Cluster.get(system).selfMember().uniqueAddress();
    this.incarnation = new UUID(UUID.randomUUID().getMostSignificantBits(), unique.longUid());
    Address self = unique.address();
    this.address = BrokerAllocation.hostPort(self);
    Proxies.forArtery(system);
    this.liveness = new Liveness(Connections.get(system), this::peerDied);
    DataChannels.get(system).listen(new PeerRequests(running::find, () -> image));
    this.clientPorts = new ClientPorts(system);

    this.node =
        system.systemActorOf(
            TidemarkNode.create(BrokerNode.create(brokerSetup(lost)), this::controller),
            "tidemark",
            Props.empty());
    this.client = TidemarkClient.connectByRemoting(system, List.of(address));
    this.broker =
        new LocalBroker(
            system,
            message -> node.tell(new TidemarkNode.ToBroker(message)),
            running,
            () -> image,
            gate);
    // Until it has registered, this node may have no ACLs, or old ones.
    clientPorts.serve(
        settings.brokerId(),
        broker,
        security.authorization() ? registered : CompletableFuture.completedFuture(null));
    CoordinatedShutdown.get(system)
        .addTask(
            CoordinatedShutdown.PhaseBeforeClusterShutdown(),
            "tidemark-leave",
            () ->
                new ControlledShutdown(system, node, settings.brokerId())
                    .run(this::isLastOfVoters)
                    .whenComplete((done, failure) -> shards = null));
  }

  /** Producers, readers and topics. */
  public TidemarkClient client() {
    return client;
  }

  /** This node's broker, for modules that bring other protocols, or management. */
  public BrokerApi broker() {
    return broker;
  }

  /** The actor system in which this node runs. */
  public ActorSystem<?> system() {
    return system;
  }

  /** This node's storage, for its metrics. */
  public Storage storage() {
    return storage;
  }

  /** Counts of the requests to this node since its start, by kind. */
  public List<RequestCount> requests() {
    return gate.counts();
  }

  /**
   * Whether the controller has accepted this node, and the node knows a controller. For readiness
   * checks: it never waits.
   */
  public boolean isReady() {
    MetadataImage known = image;
    return controllerAddress != null
        && isRegistered(known)
        && !known.brokers().get(settings.brokerId()).fenced();
  }

  /** Whether this node is the active controller, as far as it knows. Never waits. */
  public boolean isController() {
    return address.equals(controllerAddress);
  }

  /** Whether that {@code host:port} is the active controller's, as far as this node knows. */
  public boolean isController(String hostAndPort) {
    return hostAndPort.equals(controllerAddress);
  }

  /** Which nodes were fenced, and how long their entities were away. */
  public Failovers failovers() {
    return failovers;
  }

  private String topicOf(PartitionId partition) {
    Topic topic = image.topicsById().get(partition.topicId());
    return topic == null ? "" : topic.name();
  }

  /** This node's broker id. */
  public int brokerId() {
    return settings.brokerId();
  }

  /**
   * Forms the controller quorum with this node alone, for a first start node by node. The other
   * voters of the settings are added when they run. Call it on one node, and once in the life of a
   * cluster. A node that lost its disk must join the existing quorum instead.
   *
   * <p>Returns at once. Has no effect when this node, or a voter that it reaches, knows a quorum.
   *
   * @throws IllegalStateException unless {@code tidemark.controller.bootstrap = manual}, and this
   *     node is one of the voters
   */
  public void createQuorum() {
    if (settings.bootstrap() != QuorumMember.Bootstrap.MANUAL) {
      throw new IllegalStateException(
          "tidemark.controller.bootstrap is not 'manual': the voters form the quorum by themselves"
              + " when all of them run");
    }
    if (!settings.voters().contains(address)) {
      throw new IllegalStateException(
          "this node calls itself %s, and tidemark.controller.voters has only %s"
              .formatted(address, settings.voters()));
    }
    node.tell(new TidemarkNode.CreateQuorum());
  }

  /**
   * Completes with the reason when this node's directory has the data of another cluster. Such a
   * node can never join this cluster: end it.
   */
  public CompletionStage<String> refused() {
    return refusal;
  }

  /** The {@code host:port} for {@link TidemarkClient#connect}. */
  public String clientAddress() {
    return system.address().getHost().orElseThrow() + ":" + clientPorts.port();
  }

  private void peerDied(int brokerId, UUID ended) {
    tellNode(new TidemarkNode.PeerDied(brokerId, ended));
    notifyObservers(observer -> observer.processEnded(ended));
  }

  /**
   * For Tidemark's own modules. The observer gets the present metadata first, then all news. The
   * lower half of a broker's incarnation is the {@code longUid} of its actor system.
   */
  public void observe(NodeObserver observer) {
    synchronized (observers) {
      observers.add(observer);
      observer.metadataChanged(image);
    }
  }

  private void notifyObservers(Consumer<NodeObserver> news) {
    synchronized (observers) {
      observers.forEach(news);
    }
  }

  private void tellNode(TidemarkNode.Command command) {
    if (node != null) {
      node.tell(command);
    }
  }

  private BrokerNode.Setup brokerSetup(List<PartitionId> lost) {
    RegisterBroker registration =
        new RegisterBroker(
            settings.brokerId(),
            incarnation,
            storage.directory().directoryId(),
            storage.directory().identity().clusterId().orElse(null),
            address,
            liveness.port(),
            settings.rack(),
            settings.maxMessageBytes(),
            storage.replicasAreComplete(),
            lost,
            clientPorts.kafkaAddress(),
            clientPorts.port());
    return new BrokerNode.Setup(
        registration,
        this::tellReplica,
        running,
        ReplicaShards.storedOn(settings.brokerId(), persistenceIds()),
        new DamagedLogs(
            storage,
            settings.brokerId(),
            system.dispatchers().lookup(DispatcherSelector.blocking())),
        this::imageChanged,
        moved -> controllerAddress = moved,
        settings.voters().size(),
        settings.groups(),
        new PeerLookup(new BrokerActors(system), () -> image),
        gate,
        refusal::complete);
  }

  private List<String> persistenceIds() {
    try {
      return storage.persistenceIds();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + storage.directory().path(), e);
    }
  }

  /**
   * Sharding starts the replica if it does not run. Before sharding has started, messages are lost,
   * as on the way to a node that is down.
   */
  private void tellReplica(PartitionId partition, ReplicaMessage message) {
    ActorRef<ReplicaMessage> replica = running.find(partition);
    ReplicaShards started = shards;
    if (replica != null) {
      replica.tell(message);
    } else if (started != null) {
      started.tell(partition, settings.brokerId(), message);
    }
  }

  private Behavior<ReplicaMessage> controller(ActorRef<BrokerMessage> broker) {
    PartitionReplica.Node replicas =
        new PartitionReplica.Node(
            settings.brokerId(),
            settings.replication(),
            Throttle.at(settings.throttledRate(), Runtime.getRuntime().availableProcessors()),
            place(settings.journal()),
            new PeerLookup(new BrokerActors(system), () -> image),
            running,
            broker,
            partition -> image.nameOf(partition),
            gate);
    shards =
        ReplicaShards.start(
            system, () -> image, partition -> PartitionReplica.create(replicas, partition));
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
    return new LogAccess.Place(journal, SNAPSHOTS, storage.eventReader(), cache, storage::diskFull);
  }

  /**
   * Joins the Akka cluster of the active controller. If this node is the controller, it forms the
   * cluster. For systems without seed nodes or another way to join.
   *
   * @param restartNode runs when this node is in another cluster than the controller. End the actor
   *     system then, and start a new one
   */
  public void joinCluster(Runnable restartNode) {
    system.systemActorOf(
        ClusterJoin.create(
            new ClusterJoin.Node(
                settings.voters(),
                () -> controllerAddress,
                () -> isRegistered(image),
                restartNode)),
        ClusterJoin.NAME,
        Props.empty());
  }

  private void imageChanged(MetadataImage newer) {
    synchronized (observers) {
      image = newer;
      observers.forEach(observer -> observer.metadataChanged(newer));
    }
    if (!registered.isDone() && isRegistered(newer)) {
      acceptStart(newer.clusterId());
    }
    Map<Integer, Liveness.Peer> peers = new HashMap<>();
    for (Broker broker : newer.brokers().values()) {
      if (broker.id() != settings.brokerId() && broker.livenessPort() > 0) {

        peers.put(
            broker.id(),
            new Liveness.Peer(
                broker.incarnation(), new InetSocketAddress(broker.host(), broker.livenessPort())));
      }
    }
    liveness.watch(peers);
  }

  /**
   * The controller knows now how the last run ended. So the directory may take note of this run and
   * of the cluster's id.
   */
  private void acceptStart(UUID clusterId) {
    registered.complete(null);
    try {
      storage.directory().acceptStart();
      storage.directory().recordCluster(clusterId);
    } catch (IOException e) {
      LOG.warn("Cannot write the start of this run to {}", storage.directory().path(), e);
    }
  }

  private boolean isLastOfVoters() {
    return LastVoter.isLast(
        address, settings.voters(), controllerAddress, image.brokers().values(), liveness.dead());
  }

  private boolean isRegistered(MetadataImage newer) {
    Broker self = newer.brokers().get(settings.brokerId());
    return self != null && self.incarnation().equals(incarnation);
  }
}
