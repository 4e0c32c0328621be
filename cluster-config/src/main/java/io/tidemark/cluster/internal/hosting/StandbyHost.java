package io.tidemark.cluster.internal.hosting;

import org.jspecify.annotations.Nullable;
import java.util.concurrent.atomic.AtomicReference;
import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.tidemark.client.internal.session.SessionClient;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.cluster.internal.NodeObserver;
import io.tidemark.internal.coordinator.actor.CoordinatorRuntimeActor;
import io.tidemark.internal.coordinator.actor.StandbyInbox;
import io.tidemark.internal.dispatch.Trampoline;
import io.tidemark.internal.journal.LocalStorage;
import io.tidemark.internal.journal.StateCheckpointFile;
import io.tidemark.internal.memory.MemoryBudgetExtension;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.replica.actor.PartitionReplica;
import io.tidemark.internal.standby.InitialLoadTracker;
import io.tidemark.internal.standby.MissingMachineTypes;
import io.tidemark.internal.standby.ReplicatedState;
import io.tidemark.internal.standby.ReplicatedStateContext;
import io.tidemark.internal.standby.Standby;
import io.tidemark.internal.standby.StandbySet;
import io.tidemark.internal.standby.StandbyStatus;
import io.tidemark.internal.standby.checkpoint.CheckpointScheduler;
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
import java.util.function.Consumer;
import java.util.function.Function;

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

  /** The size of the largest append that runs on the standby's thread. Larger appends are left to another thread, so that the standby can run further commands. */
  private static final int MAX_INLINE_APPEND_BYTES = 8 << 10;

  /**
   * How long a shutdown waits for checkpoints. They are only a cache, so a blocked handler or a
   * slow disk must not hold the shutdown up.
   */
  private static final long CHECKPOINT_WAIT_SECONDS = 3;

  private record Hosted(
      TopicDeclaration declared,
      TopicDeclarationSender declarer,
      String dispatcher,
      Function<ReplicatedStateContext, ReplicatedState> state) {}

  /**
 * A standby that has been started on this node.
 *
 * @param lastStatus holds null until the standby first reports its status
 */
private record Running(StandbyInbox inbox, ActorRef<CoordinatorRuntimeActor.Command> actor, AtomicReference<@Nullable StandbyStatus> lastStatus) {}

  private final ActorSystem<?> system;
  private final HostingContext node;
  private final ClusterNodes nodes;
  private final Map<String, Hosted> hosted = new HashMap<>();
  private final Map<PartitionId, Running> running = new ConcurrentHashMap<>();
  private final Map<String, SessionClient> clients = new ConcurrentHashMap<>();

  private final StandbySet standbySet;
  private final InitialLoadTracker firstLoad;

  /** Whether replica actors write log files on their own threads, as they do with the flush policy {@code os}. Otherwise only the local journal's threads write files. */
  private final boolean replicasWriteFiles;

  public StandbyHost(ActorSystem<?> system, HostingContext node) {
    this.system = system;
    this.node = node;
    this.replicasWriteFiles =
        system.settings().config().getString("tidemark.replication.flush").equals("os");
    this.nodes = new ClusterNodes(system, List.of(node.address()));
    this.standbySet = new StandbySet(node.self(), node.incarnation());
    this.firstLoad =
        new InitialLoadTracker(
            node.self(), it -> node.replicas().status(it, null, false).endOffset(), this::applied);
    node.replicas().setLoaded(this::loaded);
    node.replicas().setCalling(this::calling);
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
      TopicDeclaration declared,
      String dispatcher,
      Function<ReplicatedStateContext, ReplicatedState> state) {
    String topic = declared.topic();
    Optional<String> conflict = declared.conflictIn(standbySet.image());
    // Until this node has registered, its metadata may still contain a deleted topic, which must
    // not count as a conflict.
    if (conflict.isPresent()
        && standbySet
            .image()
            .isRegistered(
                new StateMachineHosts.Host(
                    node.self(), node.incarnation(), declared.retention()))) {
      throw new IllegalArgumentException(conflict.get());
    }
    if (hosted.putIfAbsent(
            topic,
            new Hosted(
                declared, new TopicDeclarationSender(system, node, declared), dispatcher, state))
        != null) {
      throw new IllegalStateException("this node already hosts the topic " + topic);
    }
    apply(standbySet.host(topic));
  }

  /** Returns this node's shared client for a topic, which prefers local replicas for reads. */
  public SessionClient client(String topic) {
    return clients.computeIfAbsent(topic, it -> new SessionClient(system, nodes, it, node.self()));
  }

  /** Returns the status that each local standby last reported, without blocking. */
  public List<StandbyStatus> status() {
    return running.values().stream()
        .map(it -> it.lastStatus().get())
        .filter(Objects::nonNull)
        .sorted(
            Comparator.comparing(StandbyStatus::topic)
                .thenComparingInt(it -> it.partition().partition()))
        .toList();
  }

  @Override
  public synchronized void metadataChanged(MetadataImage newer) {
    apply(standbySet.imageChanged(newer));
  }

  /** Stops, starts and updates standbys according to the changes, and passes the current metadata to the senders of topic declarations. */
  private void apply(StandbySet.Changes changes) {
    changes.stopped().forEach(this::stop);
    changes.told().forEach(this::tell);
    hosted.values().forEach(it -> it.declarer().imageChanged(standbySet.image()));
  }

  /** Sends the current metadata to a partition's standby, and first starts the standby if it is not running. */
  private void tell(PartitionId partition) {
    Hosted hostedTopic = hosted.get(standbySet.image().topicNameOf(partition));
if (hostedTopic == null) { throw new IllegalStateException("only a hosted topic can have a standby, but " + partition + " belongs to none"); }
    Running instance = running.computeIfAbsent(partition, it -> start(it, hostedTopic));
    if (instance != null) {
      instance.actor().tell(new CoordinatorRuntimeActor.ImageChanged(standbySet.image()));
    }
  }

  /** Starts a partition's standby actor, and routes the partition's session requests to it. Returns null if the actor system is terminating. */
  private @Nullable Running start(PartitionId partition, Hosted hostedTopic) {
    AtomicReference<@Nullable StandbyStatus> lastStatus = new AtomicReference<>();
StandbyInbox inbox =
        new StandbyInbox(MemoryBudgetExtension.of(system).open(MemoryCategory.WRITES, "standbys"));
    Standby.Setup core =
        new Standby.Setup(
            node.self(),
            partition,
            hostedTopic.state(),
            status -> reported(lastStatus, status),
            SessionRequest.SESSION_TIMEOUT_NANOS,
            LocalStorage.get(system)::diskFull,
            MemoryBudgetExtension.of(system),
            new CheckpointScheduler.Setup(
                new StateCheckpointFile(
                    LocalStorage.get(system),
                    PartitionReplica.persistenceId(partition, node.self()),
                    BackgroundFailures.get(system)),
                CHECKPOINT_INTERVAL_BYTES));
    CoordinatorRuntimeActor.Setup setup =
        new CoordinatorRuntimeActor.Setup(
            node.self(),
            firstRequestId -> new Standby(core, firstRequestId, System::nanoTime),
            this::askLocalReplica,
            node.remote(),
            (request, answer) -> {
              throw new IllegalArgumentException("a standby does not ask the controller");
            },
            node.replicas()::limitCompaction);
    ActorRef<CoordinatorRuntimeActor.Command> actor;
try { actor =
          system.systemActorOf(
              ActorFailurePolicy.KEEP_RESTARTING.supervise(CoordinatorRuntimeActor.create(setup)),
              "tidemark-standby-" + UUID.randomUUID(),
              DispatcherSelector.fromConfig(hostedTopic.dispatcher()));
    } catch (IllegalStateException terminating) {
      return null;
    }
    node.replicas()
        .attach(
            partition, (request, answer) -> inbox.offer(request, answer, actor)); return new Running(inbox, actor, lastStatus);
  }

  /**
   * Sends a standby's request to its replica. Unless it is a large append, the replica handles it
   * on the standby's thread, because waking another thread would cost more. The trampoline ends
   * before the next handler runs, so a blocking handler cannot hold up the replica.
   */
  private void askLocalReplica(ReplicaRequest<?> request, Consumer<Response> answer) {
    Runnable ask = () -> node.replicas().ask(request, /* internal= */ true, answer::accept);
    boolean isLarge =
        request instanceof ProduceRequest produce
            && produce.batches().remaining() > MAX_INLINE_APPEND_BYTES;
    // The application may interrupt this thread, which would close a file that is being written.
    if (isLarge || replicasWriteFiles || Thread.currentThread().isInterrupted()) {
      ask.run();
    } else {
      Trampoline.run(ask);
    }
  }

  private synchronized void reported(AtomicReference<@Nullable StandbyStatus> lastStatus, StandbyStatus status) { lastStatus.set(status);
    standbySet.reported(status, System.nanoTime());
  }

  /**
   * Returns whether the standbys have applied the records that their logs had when this node
   * started.
   */
  public synchronized boolean haveLoaded() {
    return firstLoad.isDone(standbySet.image(), hosted.keySet(), System.nanoTime());
  }

  /** Returns the state machine types that ran on this node before, and that it has not started. */
  public synchronized List<String> missingTypes(Set<String> retired) {
    return MissingMachineTypes.on(node.self(), standbySet.image(), hosted.keySet(), retired);
  }

  /**
   * Describes a state machine type that was started with a wrong number of partitions. {@link
   * #host} cannot reject such a type before the node has registered.
   */
  public synchronized Optional<String> conflictingType() {
    return hosted.values().stream()
        .map(Hosted::declared)
        .filter(declared -> TopicName.isOfMachines(declared.topic()))
        .flatMap(declared -> declared.conflictIn(standbySet.image()).stream())
        .findFirst();
  }

  /** Returns the offset up to which the partition's standby has applied the log, or -1 if it has not reported any. */
  private long applied(PartitionId partition) {
    Running instance = running.get(partition);
    StandbyStatus status = instance == null ? null : instance.lastStatus().get();
return status == null ? -1 : status.applied();
  }

  /** Returns the partitions whose local standbys have caught up enough to take over as leader. */
  public synchronized List<PartitionId> loaded() {
    return standbySet.loaded(System.nanoTime());
  }

  /** Returns the partitions whose local standbys may be running external calls. */
  private synchronized List<PartitionId> calling() {
    return standbySet.calling();
  }

  /** Tells all standbys to write their checkpoints, before the node shuts down. The stage completes when they have finished, or after three seconds at the latest. */
  public CompletionStage<Done> writeCheckpoints() {
    List<CompletableFuture<Done>> writes = new ArrayList<>();
    for (Running instance : running.values()) {
      CompletableFuture<Done> written = new CompletableFuture<>();
      instance.actor().tell(
          new CoordinatorRuntimeActor.PrepareStop(() -> written.complete(Done.done())));
      writes.add(written);
    }
    return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> Done.done())
        .completeOnTimeout(Done.done(), CHECKPOINT_WAIT_SECONDS, TimeUnit.SECONDS);
  }

  private void stop(PartitionId partition) {
    Running instance = running.remove(partition);
    if (instance != null) {
      node.replicas().detach(partition);
      instance.actor().tell(new CoordinatorRuntimeActor.Stop());
      instance.inbox().close();
    }
  }
}
