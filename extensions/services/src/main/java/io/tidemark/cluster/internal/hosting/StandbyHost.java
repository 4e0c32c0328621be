package io.tidemark.cluster.internal.hosting;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.tidemark.client.internal.session.SessionClient;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.cluster.internal.NodeObserver;
import io.tidemark.internal.coordinator.actor.CoordinatorRuntimeActor;
import io.tidemark.internal.coordinator.actor.StandbyInbox;
import io.tidemark.internal.dispatch.Trampoline;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.standby.InitialLoadTracker;
import io.tidemark.internal.standby.NodeStart;
import io.tidemark.internal.standby.ReleaseCheckStatus;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.Standby;
import io.tidemark.internal.standby.StandbySet;
import io.tidemark.internal.standby.StandbyStatus;
import io.tidemark.internal.standby.checkpoint.CheckpointScheduler;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.storage.directory.StorageDirectory;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.BackgroundFailures;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the state machine types and replicated journals of one node. This class is thread-safe.
 *
 * <p>Each type and each journal stores its data in a topic, which this class asks the controller to
 * create. For every local replica of such a topic, it starts an actor that runs a {@link Standby}.
 * The standby continuously applies the committed records to the state machines, or to the journal's
 * in-memory index, so that the replica can take over quickly when it becomes the leader. The actors
 * start and stop as the metadata assigns replicas to this node.
 */
public final class StandbyHost implements NodeObserver {

  private static final long CHECKPOINT_INTERVAL_BYTES = 16 << 20;

  /**
   * The size of the largest append that runs on the standby's thread. Larger appends are left to
   * another thread, so that the standby can run further commands.
   */
  private static final int MAX_INLINE_APPEND_BYTES = 8 << 10;

  /**
   * How long a shutdown waits for checkpoints. They are only a cache, so a blocked handler or a
   * slow disk must not hold the shutdown up.
   */
  private static final long CHECKPOINT_WAIT_SECONDS = 3;

  private record HostedTopic(
      TopicDeclaration declaration,
      TopicDeclarationSender declarationSender,
      String dispatcher,
      Function<ReplicatedStateContext, ReplicatedState> stateFactory) {}

  /**
   * A standby that has been started on this node.
   *
   * @param lastStatus holds null until the standby first reports its status
   */
  private record RunningStandby(
      StandbyInbox inbox,
      ActorRef<CoordinatorRuntimeActor.Command> actor,
      AtomicReference<@Nullable StandbyStatus> lastStatus,
      StateCheckpointFile checkpoint) {}

  private final ActorSystem<?> system;
  private final NodeContext node;
  private final ClusterNodes nodes;
  private final Map<String, HostedTopic> hostedTopics = new HashMap<>();
  private final Map<PartitionId, RunningStandby> runningStandbys = new ConcurrentHashMap<>();
  private final Map<String, SessionClient> clients = new ConcurrentHashMap<>();

  private final StandbySet standbySet;
  private final InitialLoadTracker initialLoad;

  /**
   * The partitions that had standbys while this node started. Only their release checks decide its
   * readiness, so that moving a replica here cannot take a running node out of service.
   */
  private Set<PartitionId> initialPartitions = Set.of();

  /**
   * Whether replica actors write log files on their own threads, as they do with the flush policy
   * {@code os}. Otherwise only the local journal's threads write files.
   */
  private final boolean replicasWriteFiles;

  public StandbyHost(NodeContext node) {
    this.system = node.system();
    this.node = node;
    this.replicasWriteFiles =
        system.settings().config().getString("tidemark.replication.flush").equals("os");
    this.nodes = new ClusterNodes(system, List.of(node.address()));
    this.standbySet = new StandbySet(node.brokerId(), node.incarnation());
    this.initialLoad =
        new InitialLoadTracker(
            node.brokerId(),
            it -> node.localReplicas().status(it, null, false).endOffset(),
            this::appliedOffset,
            this::releaseCheckOf);
    node.localReplicas().setLoadedPartitions(this::loadedPartitions);
  }

  /**
   * Starts running standbys for a topic's local replicas, and creates the topic if it does not
   * exist. This method waits for neither.
   *
   * @param dispatcher the configuration path of the dispatcher for the standby actors
   * @throws IllegalArgumentException if the topic is known to have a different number of partitions
   * @throws IllegalStateException if this node already hosts the topic
   */
  public synchronized void host(
      TopicDeclaration declaration,
      String dispatcher,
      Function<ReplicatedStateContext, ReplicatedState> stateFactory) {
    String topic = declaration.topic();
    Optional<String> conflict = declaration.findConflict(standbySet.image());
    // Until this node has registered, its metadata may still contain a deleted topic, which must
    // not count as a conflict.
    if (conflict.isPresent()
        && standbySet
            .image()
            .isRegistered(
                new StateMachineHosts.Host(
                    node.brokerId(), node.incarnation(), declaration.retention()))) {
      throw new IllegalArgumentException(conflict.get());
    }
    if (hostedTopics.putIfAbsent(
            topic,
            new HostedTopic(
                declaration,
                new TopicDeclarationSender(system, node, declaration),
                dispatcher,
                stateFactory))
        != null) {
      throw new IllegalStateException("this node already hosts the topic " + topic);
    }
    if (TopicName.isStateMachineTopic(topic)) {
      node.storage().directory().setCheckpointsOutdated(true);
    }
    applyChanges(standbySet.hostTopic(topic));
  }

  /** Returns this node's shared client for a topic, which prefers local replicas for reads. */
  public SessionClient client(String topic) {
    return clients.computeIfAbsent(
        topic, it -> new SessionClient(system, nodes, it, node.brokerId()));
  }

  public NodeStart nodeStart() {
    StorageDirectory directory = node.storage().directory();
    boolean isNew = directory.startCondition() == StorageDirectory.StartCondition.NEW;
    return new NodeStart(
        isNew ? system.startTime() : Long.MAX_VALUE, directory.hadCurrentCheckpoints());
  }

  /** Returns the status that each local standby last reported, without blocking. */
  public List<StandbyStatus> status() {
    return runningStandbys.values().stream()
        .map(it -> it.lastStatus().get())
        .filter(Objects::nonNull)
        .sorted(
            Comparator.comparing(StandbyStatus::topic)
                .thenComparingInt(it -> it.partition().partition()))
        .toList();
  }

  @Override
  public synchronized void onMetadataChanged(MetadataImage newImage) {
    applyChanges(standbySet.handleMetadataChange(newImage));
  }

  /**
   * Stops, starts and updates standbys according to the changes, and passes the current metadata to
   * the senders of topic declarations.
   */
  private void applyChanges(StandbySet.Changes changes) {
    changes.toStop().forEach(this::stopStandby);
    changes.toUpdate().forEach(this::startOrUpdateStandby);
    hostedTopics
        .values()
        .forEach(it -> it.declarationSender().handleMetadataChange(standbySet.image()));
  }

  /**
   * Sends the current metadata to a partition's standby, and first starts the standby if it is not
   * running.
   */
  private void startOrUpdateStandby(PartitionId partition) {
    HostedTopic hostedTopic = hostedTopics.get(standbySet.image().topicNameOf(partition));
    if (hostedTopic == null) {
      throw new IllegalStateException(
          "only a hosted topic can have a standby, but " + partition + " belongs to none");
    }
    RunningStandby standby =
        runningStandbys.computeIfAbsent(partition, it -> startStandby(it, hostedTopic));
    if (standby != null) {
      standby.actor().tell(new CoordinatorRuntimeActor.ImageChanged(standbySet.image()));
    }
  }

  /**
   * Starts a partition's standby actor, and routes the partition's session requests to it. Returns
   * null if the actor system is terminating.
   */
  private @Nullable RunningStandby startStandby(PartitionId partition, HostedTopic hostedTopic) {
    AtomicReference<@Nullable StandbyStatus> lastStatus = new AtomicReference<>();
    StandbyInbox inbox =
        new StandbyInbox(MemoryBudgetExtension.of(system).open(MemoryCategory.WRITES, "standbys"));
    StateCheckpointFile checkpoint =
        new StateCheckpointFile(
            LocalStorage.get(system),
            PartitionReplica.persistenceId(partition, node.brokerId()),
            BackgroundFailures.get(system));
    Standby.Setup standbySetup =
        new Standby.Setup(
            node.brokerId(),
            partition,
            hostedTopic.stateFactory(),
            status -> handleStatusReport(lastStatus, status),
            SessionRequest.SESSION_TIMEOUT_NANOS,
            LocalStorage.get(system)::diskFullMessage,
            MemoryBudgetExtension.of(system),
            new CheckpointScheduler.Setup(checkpoint, CHECKPOINT_INTERVAL_BYTES));
    CoordinatorRuntimeActor.Setup setup =
        new CoordinatorRuntimeActor.Setup(
            node.brokerId(),
            firstRequestId -> new Standby(standbySetup, firstRequestId, System::nanoTime),
            this::sendToLocalReplica,
            node.peers(),
            (request, respond) -> {
              throw new IllegalArgumentException("a standby does not ask the controller");
            },
            node.localReplicas()::limitCompaction);
    ActorRef<CoordinatorRuntimeActor.Command> actor;
    try {
      actor =
          system.systemActorOf(
              ActorFailurePolicy.KEEP_RESTARTING.supervise(CoordinatorRuntimeActor.create(setup)),
              "tidemark-standby-" + UUID.randomUUID(),
              DispatcherSelector.fromConfig(hostedTopic.dispatcher()));
    } catch (IllegalStateException terminating) {
      return null;
    }
    node.localReplicas()
        .attachStandby(partition, (request, respond) -> inbox.offer(request, respond, actor));
    return new RunningStandby(inbox, actor, lastStatus, checkpoint);
  }

  /**
   * Sends a standby's request to its replica. Unless it is a large append, the replica handles it
   * on the standby's thread, because waking another thread would cost more. The trampoline ends
   * before the next handler runs, so a blocking handler cannot hold up the replica.
   */
  private void sendToLocalReplica(ReplicaRequest<?> request, Consumer<Response> respond) {
    Runnable send = () -> node.localReplicas().send(request, /* internal= */ true, respond::accept);
    boolean isLarge =
        request instanceof ProduceRequest produce
            && produce.batches().remaining() > MAX_INLINE_APPEND_BYTES;
    // The application may interrupt this thread, which would close a file that is being written.
    if (isLarge || replicasWriteFiles || Thread.currentThread().isInterrupted()) {
      send.run();
    } else {
      Trampoline.run(send);
    }
  }

  private synchronized void handleStatusReport(
      AtomicReference<@Nullable StandbyStatus> lastStatus, StandbyStatus status) {
    lastStatus.set(status);
    standbySet.recordStatus(status, System.nanoTime());
  }

  /**
   * Returns whether the standbys have applied the records that their logs had when this node
   * started.
   */
  public synchronized boolean isInitialLoadComplete() {
    initialPartitions = Set.copyOf(runningStandbys.keySet());
    return initialLoad.isDone(standbySet.image(), hostedTopics.keySet(), System.nanoTime());
  }

  /**
   * Describes a state machine type that was started with a wrong number of partitions. {@link
   * #host} cannot reject such a type before the node has registered.
   */
  public synchronized Optional<String> findPartitionCountConflict() {
    return hostedTopics.values().stream()
        .map(HostedTopic::declaration)
        .filter(declaration -> TopicName.isStateMachineTopic(declaration.topic()))
        .flatMap(declaration -> declaration.findConflict(standbySet.image()).stream())
        .findFirst();
  }

  /**
   * Returns the offset up to which the partition's standby has applied the log, or -1 if it has not
   * reported any.
   */
  private long appliedOffset(PartitionId partition) {
    StandbyStatus status = lastStatusOf(partition);
    return status == null ? -1 : status.appliedOffset();
  }

  private ReleaseCheckStatus releaseCheckOf(PartitionId partition) {
    StandbyStatus status = lastStatusOf(partition);
    return status == null ? ReleaseCheckStatus.RUNNING : status.releaseCheck();
  }

  private @Nullable StandbyStatus lastStatusOf(PartitionId partition) {
    RunningStandby standby = runningStandbys.get(partition);
    return standby == null ? null : standby.lastStatus().get();
  }

  /** Returns a state machine type whose stored states this release would change, if any. */
  public synchronized Optional<String> findTypeThatFailedReleaseCheck() {
    return initialPartitions.stream()
        .map(this::lastStatusOf)
        .filter(Objects::nonNull)
        .filter(it -> it.releaseCheck() == ReleaseCheckStatus.FAILED)
        .map(it -> it.topic().substring(TopicName.MACHINES.length()))
        .findFirst();
  }

  /** Returns the partitions whose local standbys have caught up enough to take over as leader. */
  public synchronized List<PartitionId> loadedPartitions() {
    return standbySet.loadedPartitions(System.nanoTime());
  }

  /**
   * Tells all standbys to write their checkpoints, before the node shuts down. The stage completes
   * when they have finished, or after three seconds at the latest. Unless each state machine
   * partition then has a current checkpoint, the next start's release check counts as after a
   * crash.
   */
  public CompletionStage<Done> writeCheckpoints() {
    List<BooleanSupplier> checks = checksForCurrentSamples();
    List<CompletableFuture<Done>> writes = new ArrayList<>();
    for (RunningStandby standby : runningStandbys.values()) {
      CompletableFuture<Done> written = new CompletableFuture<>();
      standby
          .actor()
          .tell(new CoordinatorRuntimeActor.PrepareStop(() -> written.complete(Done.done())));
      writes.add(written);
    }
    return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> Done.done())
        .completeOnTimeout(Done.done(), CHECKPOINT_WAIT_SECONDS, TimeUnit.SECONDS)
        .thenApply(
            done -> {
              if (checks.stream().allMatch(BooleanSupplier::getAsBoolean)) {
                node.storage().directory().setCheckpointsOutdated(false);
              }
              return done;
            });
  }

  /**
   * Returns for each state machine partition whether its checkpoint covers what is applied now. A
   * standby that has not passed its release check keeps the checkpoint with which it has started.
   */
  private List<BooleanSupplier> checksForCurrentSamples() {
    BooleanSupplier asAtStart = node.storage().directory()::hadCurrentCheckpoints;
    List<BooleanSupplier> checks = new ArrayList<>();
    for (RunningStandby standby : runningStandbys.values()) {
      StandbyStatus status = standby.lastStatus().get();
      if (status == null || TopicName.isStateMachineTopic(status.topic())) {
        checks.add(
            status != null && status.releaseCheck() == ReleaseCheckStatus.PASSED
                ? () -> standby.checkpoint().storedOffset() >= status.appliedOffset()
                : asAtStart);
      }
    }
    return checks.isEmpty() ? List.of(asAtStart) : checks;
  }

  private void stopStandby(PartitionId partition) {
    RunningStandby standby = runningStandbys.remove(partition);
    if (standby != null) {
      node.localReplicas().detachStandby(partition);
      standby.actor().tell(new CoordinatorRuntimeActor.Stop());
      standby.inbox().close();
    }
  }
}
