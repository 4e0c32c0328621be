package io.tidemark.machines;

import akka.Done;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.internal.session.SessionClient;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.hosting.StandbyHost;
import io.tidemark.cluster.internal.hosting.TopicDeclaration;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.standby.NodeStart;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.machines.internal.ConfiguredTimerCrashGuard;
import io.tidemark.machines.internal.ExternalSessions;
import io.tidemark.machines.internal.MachineSettingsCheck;
import io.tidemark.machines.internal.MachineTypeLogic;
import io.tidemark.machines.internal.codec.AkkaSerializerBindings;
import io.tidemark.machines.internal.core.MachineHost;
import io.tidemark.machines.internal.core.model.ReleaseCompatibility;
import io.tidemark.machines.internal.core.timers.TimerCrashGuard;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The entry point for replicated state machines. Use {@link #get} on the nodes of a cluster, and
 * {@link #connect} in an application outside it. This class is thread-safe.
 *
 * <pre>{@code
 * MachineRef<Long> visits = Machines.get(system).init(COUNTER).refFor("visits");
 * CompletionStage<Long> sum = visits.ask(new Add(1));
 * }</pre>
 */
@ApiMayChange
public final class Machines implements Extension {

  /**
   * How long compaction keeps tombstones. It can be short, because a replica that has missed a
   * tombstone notices that and reloads its state.
   */
  private static final Duration TOMBSTONE_RETENTION = Duration.ofMinutes(10);

  /**
   * The maximum compaction lag, unless the event retention raises it. Without a maximum lag, the
   * records of one deleted state machine among many live ones could stay on disk and in backups
   * indefinitely.
   */
  private static final Duration MAX_COMPACTION_LAG = Duration.ofDays(7);

  private static final ExtensionId<Machines> ID = ExtensionIds.typed(Machines::createExtension);

  private static Machines createExtension(ActorSystem<?> system) {
    StandbyHost standbys = Services.of(Node.of(system)).standbys();
    return new Machines(system, standbys, standbys::client, null);
  }

  private record StartedType(
      MachineType<?, ?> type, MachineTypeLogic<?> logic, MachineSet<?, ?> set) {}

  private final ActorSystem<?> system;

  /** Hosts the state machines on this node. It is null in a client outside the cluster. */
  private final @Nullable StandbyHost standbys;

  private final Function<String, SessionClient> clientForTopic;

  /** The connections of a client outside the cluster, or null on a node. */
  private final @Nullable ExternalSessions externalSessions;

  private final AkkaSerializerBindings bindings;
  private final TimerCrashGuard crashGuard;
  private final ElasticThreadPool pool;
  private final Duration timeout;
  private final Map<String, StartedType> startedTypes = new HashMap<>();

  private Machines(
      ActorSystem<?> system,
      @Nullable StandbyHost standbys,
      Function<String, SessionClient> clientForTopic,
      @Nullable ExternalSessions externalSessions) {
    this.externalSessions = externalSessions;
    this.system = system;
    this.standbys = standbys;
    this.clientForTopic = clientForTopic;
    this.crashGuard =
        standbys == null
            ? TimerCrashGuard.NONE
            : new ConfiguredTimerCrashGuard(system.settings().config());
    this.pool = ApplicationDispatcher.pool(system);
    this.bindings = new AkkaSerializerBindings(system);
    this.timeout = system.settings().config().getDuration("tidemark.client.api-timeout");
  }

  /**
   * Returns the instance for a classic or typed actor system. Like {@link Tidemark#get}, it starts
   * the system's Tidemark node if necessary.
   */
  public static Machines get(ClassicActorSystemProvider system) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());
    Tidemark.get(typed);
    return ID.apply(typed);
  }

  /**
   * Creates a client that sends requests to state machines from outside the cluster, through the
   * brokers' client ports. The actor system needs no remoting and hosts no state machines. The ACLs
   * on {@link MachineType#topic} apply.
   *
   * <p>Create one client and share it, because each has its own connections and sessions until you
   * call {@link #stop} or the actor system terminates.
   *
   * @param bootstrap the client ports of one or more brokers, as {@code host:port}
   * @throws IllegalArgumentException if an address or a setting is invalid
   */
  public static Machines connect(ClassicActorSystemProvider system, List<String> bootstrap) {
    ActorSystem<?> typed = Adapter.toTyped(system.classicSystem());

    TidemarkClient.checkSettings(typed.settings().config());
    ClusterNodes nodes = ClusterNodes.ofClientPorts(typed, bootstrap);
    ExternalSessions sessions = new ExternalSessions(typed, nodes);
    return new Machines(typed, null, sessions::forTopic, sessions);
  }

  /**
   * Stops a client from {@link #connect} and closes its connections. Unanswered and later requests
   * fail with {@code CLIENT_CLOSED}, and starting another type throws an {@link
   * IllegalStateException}. Calling this method again has no further effect.
   *
   * @return a stage that completes when the client has stopped. For the instance from {@link #get},
   *     it fails with an {@link IllegalStateException}, because a node's state machines stop only
   *     with the node
   */
  public CompletionStage<Done> stop() {
    if (externalSessions == null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              "A node's state machines cannot be stopped separately, because the node hosts their replicas. Stop the whole node with Tidemark.stop() instead."));
    }
    return pool.deliver(externalSessions.stop());
  }

  /**
   * Starts a state machine type on this node, and creates its topic if necessary. Call it on every
   * node during startup, as you do for Cluster Sharding. It returns immediately, even while other
   * nodes are down, and requests wait until their partition has a leader. On a client from {@link
   * #connect}, it only prepares for sending requests.
   *
   * <p>A new topic has three replicas. If the cluster has fewer than three voters and fewer than
   * three registered nodes at that moment, the topic gets fewer replicas, and gains the missing
   * ones as nodes join.
   *
   * @return the type's state machines; repeated calls with the same type instance return the same
   *     set
   * @throws IllegalArgumentException if another type with the same name was started here, a
   *     declared class or the empty state cannot be serialized, a schema change does not match its
   *     class, or the type names another {@linkplain MachineType#withPartitions number of
   *     partitions} than its topic has
   */
  @SuppressWarnings("unchecked") // The stored set was created for this same type.
  public synchronized <E, S> MachineSet<E, S> init(MachineType<E, S> type) {
    StartedType existing = startedTypes.computeIfAbsent(type.name(), name -> startType(type));
    if (existing.type().equals(type)) {
      return (MachineSet<E, S>) existing.set();
    }
    if (!existing.type().differsOnlyInNamingPartitions(type)) {
      throw new IllegalArgumentException(
          "another machine type with the name '%s' was started here; keep the type in a constant"
              .formatted(type.name()));
    }
    // A separate set checks this type's own number of partitions.
    return createSet(type, existing.logic());
  }

  /**
   * Returns access to a type's failing timers. The caller does not need the type's classes.
   *
   * @param type the name of the state machine type
   */
  public ParkedWork parkedWork(String type) {
    return new ParkedWork(type, clientForTopic.apply(TopicName.MACHINES + type)::submit, timeout);
  }

  /** Turns the type's release check off if an operator has asked for that. */
  private <E, S> MachineType<E, S> applySkipSetting(MachineType<E, S> type) {
    if (!MachineSettingsCheck.typesWithoutReleaseCheck(system.settings().config())
        .contains(type.name())) {
      return type;
    }
    EscapingLogger.of(Machines.class)
        .warn(
            "This node becomes ready even if its release changes confirmed states of the state machine type '{}'. Remove the type from {} after this deployment",
            type.name(),
            ReleaseCompatibility.SKIP_SETTING);
    return type.withoutReleaseCheck();
  }

  /**
   * Creates the client for a type and, on a node, declares its topic and hosts its state machines.
   */
  private StartedType startType(MachineType<?, ?> type) {
    MachineTypeLogic<?> logic = applySkipSetting(type).createLogic(bindings);
    if (standbys != null) {
      NodeStart nodeStart = standbys.nodeStart();
      standbys.host(
          declareTopic(type, logic),
          ApplicationDispatcher.ID,
          host -> new MachineHost<>(logic, host, UUID.randomUUID(), crashGuard, nodeStart));
    }
    return new StartedType(type, logic, createSet(type, logic));
  }

  private <E, S> MachineSet<E, S> createSet(MachineType<E, S> type, MachineTypeLogic<?> logic) {
    TopicDeclaration declaredTopic = standbys == null ? null : declareTopic(type, logic);
    return new MachineSet<>(
        system, logic, clientForTopic.apply(type.topic()), declaredTopic, timeout);
  }

  private static TopicDeclaration declareTopic(MachineType<?, ?> type, MachineTypeLogic<?> logic) {
    return new TopicDeclaration(
        type.topic(),
        type.storage().partitions(),
        Map.of(
            TopicConfig.DELETE_RETENTION,
            String.valueOf(TOMBSTONE_RETENTION.toMillis()),
            TopicConfig.MAX_COMPACTION_LAG,
            String.valueOf(MAX_COMPACTION_LAG.toMillis())),
        new DeclaredRetention(
            logic.settings().version(),
            type.storage().eventRetention().toMillis(),
            logic.settings().idempotencyMs()));
  }
}
