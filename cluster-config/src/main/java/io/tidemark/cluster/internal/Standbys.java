package io.tidemark.cluster.internal;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import io.tidemark.client.NewTopic;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.internal.ClusterNodes;
import io.tidemark.client.internal.Failures;
import io.tidemark.client.internal.SessionClient;
import io.tidemark.common.PartitionState;
import io.tidemark.coordinator.actor.CoordinatorRuntimeActor;
import io.tidemark.coordinator.actor.StandbyInbox;
import io.tidemark.journal.Storage;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.PartitionId;
import io.tidemark.protocol.SessionRequest;
import io.tidemark.protocol.TopicName;
import io.tidemark.replica.actor.LocalReplicas;
import io.tidemark.replica.actor.RemoteReplicas;
import io.tidemark.standby.ReplicatedState;
import io.tidemark.standby.Standby;
import io.tidemark.standby.StandbyStatus;
import io.tidemark.standby.StateHost;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicated states that this node hosts: types of machines, and the journal. It creates their
 * topics, and runs a {@link Standby} in an actor for each of their replicas here. Thread-safe.
 */
public final class Standbys implements NodeObserver {
  private static final Logger LOG = LoggerFactory.getLogger(Standbys.class);
  private static final int REPLICAS = 3;
  private static final Duration CREATE_AGAIN = Duration.ofSeconds(1);

  /**
   * The parts of the node.
   *
   * @param registered before it, the node knows neither the voters nor the brokers
   * @param voters returns how many voters the quorum is meant to have, which is the minimum number
   *     of brokers
   * @param address {@code host:port} of its actor system
   */
  record Parts(
      int self,
      CompletionStage<?> registered,
      IntSupplier voters,
      String address,
      TidemarkClient client,
      LocalReplicas replicas,
      RemoteReplicas remote) {}

  private record Hosted(String dispatcher, Function<StateHost, ReplicatedState> state) {}

  private static final class Running {
    private final StandbyInbox inbox = new StandbyInbox();
    private ActorRef<CoordinatorRuntimeActor.Command> actor;
    private MetadataImage told = MetadataImage.EMPTY;
    private volatile StandbyStatus status;
  }

  private final ActorSystem<?> system;
  private final Parts node;
  private final ClusterNodes nodes;
  private final Map<String, Hosted> hosted = new HashMap<>();
  private final Map<PartitionId, Running> running = new ConcurrentHashMap<>();
  private final Map<String, SessionClient> clients = new ConcurrentHashMap<>();
  private final Set<String> warned = new HashSet<>();
  private MetadataImage image = MetadataImage.EMPTY;

  Standbys(ActorSystem<?> system, Parts node) {
    this.system = system;
    this.node = node;
    this.nodes = new ClusterNodes(system, List.of(node.address()));
  }

  /**
   * Hosts a topic's state from now on, and creates the topic if it does not exist. Returns at once.
   *
   * @param topic a name with {@link TopicName#hasStandbys}
   * @param configs further settings of a new topic
   * @param dispatcher the path of its actors' dispatcher in the configuration
   * @throws IllegalStateException if this node already hosts the topic
   */
  public synchronized void host(
      String topic,
      int partitions,
      Map<String, String> configs,
      String dispatcher,
      Function<StateHost, ReplicatedState> state) {
    if (hosted.putIfAbsent(topic, new Hosted(dispatcher, state)) != null) {
      throw new IllegalStateException("this node already hosts the topic " + topic);
    }
    node.registered().thenRun(() -> create(topic, partitions, configs, false));
    metadataChanged(image);
  }

  private synchronized void create(
      String topic, int partitions, Map<String, String> configs, boolean hasWarned) {
    if (image.topicsByName().containsKey(topic)) {
      return;
    }
    int replicas =
        Math.min(REPLICAS, Math.max(node.voters().getAsInt(), image.activeBrokers().size()));
    node.client()
        .ensureTopic(NewTopic.of(topic, partitions, replicas).withConfigs(configs))
        .whenComplete(
            (id, failure) -> {
              if (failure != null && !system.getWhenTerminated().toCompletableFuture().isDone()) {
                if (!hasWarned) {
                  LOG.warn(
                      "Cannot create the topic {} yet, and retries: {}",
                      topic,
                      Failures.cause(failure).getMessage());
                }
                system
                    .scheduler()
                    .scheduleOnce(
                        CREATE_AGAIN,
                        () -> create(topic, partitions, configs, true),
                        system.executionContext());
              }
            });
  }

  /** This node's one client of a topic. Its reads go to this node's replicas. */
  public SessionClient client(String topic) {
    return clients.computeIfAbsent(topic, it -> new SessionClient(system, nodes, it, node.self()));
  }

  /** The status of each replica here, from a moment ago. Never waits. */
  public List<StandbyStatus> status() {
    return running.values().stream()
        .map(it -> it.status)
        .filter(Objects::nonNull)
        .sorted(
            Comparator.comparing(StandbyStatus::topic)
                .thenComparingInt(it -> it.partition().partition()))
        .toList();
  }

  @Override
  public synchronized void metadataChanged(MetadataImage newer) {
    if (newer.nextOffset() < image.nextOffset()) {
      return;
    }
    image = newer;
    running.keySet().stream().filter(it -> !isHere(it)).toList().forEach(this::stop);
    hosted.forEach(
        (topic, kind) -> {
          if (image.topicsByName().containsKey(topic)) {
            image.partitionsOf(topic).stream().filter(this::isHere).forEach(it -> tell(it, kind));
            warnOfFewReplicas(topic);
          }
        });
  }

  /** A cluster with one voter may have had only one node when the topic was created. */
  private void warnOfFewReplicas(String topic) {
    int possible = Math.min(REPLICAS, image.activeBrokers().size());
    PartitionId first = new PartitionId(image.topicsByName().get(topic).id(), 0);
    PartitionState state = image.partition(first);
    if (state != null && state.replicas().size() < possible && warned.add(topic)) {
      LOG.warn(
          "Topic {} has {} replicas, although {} nodes could have one. Add replicas to each of its partitions with TidemarkAdmin.reassignPartition",
          topic,
          state.replicas().size(),
          possible);
    }
  }

  private boolean isHere(PartitionId partition) {
    PartitionState state = image.partition(partition);
    return state != null && state.replicas().contains(node.self());
  }

  /** Only what concerns the standby, because its mailbox grows while a handler blocks. */
  private void tell(PartitionId partition, Hosted kind) {
    Running one = running.computeIfAbsent(partition, it -> start(it, kind));
    if (one != null
        && (!image.partition(partition).equals(one.told.partition(partition))
            || !image.brokers().equals(one.told.brokers())
            || !image
                .topicsById()
                .get(partition.topicId())
                .equals(one.told.topicsById().get(partition.topicId())))) {
      one.told = image;
      one.actor.tell(new CoordinatorRuntimeActor.ImageChanged(image));
    }
  }

  /** Returns null when the actor system is terminating. */
  private Running start(PartitionId partition, Hosted kind) {
    Running one = new Running();
    Standby.Setup core =
        new Standby.Setup(
            node.self(),
            partition,
            kind.state(),
            status -> {
              one.status = status;
              node.replicas().setLoaded(partition, validityOf(status));
            },
            SessionRequest.SESSION_TIMEOUT_NANOS,
            Storage.get(system)::diskFull);
    CoordinatorRuntimeActor.Setup setup =
        new CoordinatorRuntimeActor.Setup(
            node.self(),
            firstRequestId -> new Standby(core, firstRequestId),
            (request, answer) -> node.replicas().ask(request, true, answer::accept),
            node.remote(),
            (request, answer) -> {
              throw new IllegalArgumentException("a standby does not ask the controller");
            },
            node.replicas()::limitCompaction);
    try {
      one.actor =
          system.systemActorOf(
              CoordinatorRuntimeActor.create(setup),
              "tidemark-standby-" + UUID.randomUUID(),
              DispatcherSelector.fromConfig(kind.dispatcher()));
    } catch (IllegalStateException terminating) {
      return null;
    }
    node.replicas()
        .attach(partition, (request, answer) -> one.inbox.offer(request, answer, one.actor));
    return one;
  }

  /**
   * A follower whose handler blocks stops reporting, and must not be elected. A blocked leader
   * stays: its command would be retried on the next leader, and block that one, too.
   */
  private static Duration validityOf(StandbyStatus status) {
    if (!status.loaded()) {
      return Duration.ZERO;
    }
    return status.leads() ? Duration.ofDays(365) : Duration.ofSeconds(3);
  }

  private void stop(PartitionId partition) {
    Running one = running.remove(partition);
    node.replicas().detach(partition);
    one.actor.tell(new CoordinatorRuntimeActor.Stop());
    one.inbox.close();
  }

  @Override
  public void processEnded(UUID incarnation) {}
}
