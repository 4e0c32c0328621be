package io.tidemark.cluster.internal.sharding.actor;

import akka.actor.ActorRef;
import akka.actor.ActorSelection;
import akka.actor.PoisonPill;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.actor.typed.receptionist.Receptionist;
import akka.cluster.Cluster;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ClusterShardingGuardian;
import akka.cluster.sharding.ClusterShardingSettings;
import akka.cluster.sharding.ShardRegion;
import akka.pattern.Patterns;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.internal.DowningCheck;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import scala.PartialFunction;

/**
 * Lets this node take part in the coordination of entity types that other nodes have started and it
 * has not, as during the deployment that introduces a type. Akka runs a type's coordinator on the
 * oldest member with the role, and in a small cluster stores its state on every such member. A
 * single node without the type would therefore keep all of the type's actors from running.
 *
 * <p>Nodes announce their types through Akka's receptionist. For a missing type, this actor starts
 * the coordinator's singleton manager and the replicator of its state, but keeps no shard region,
 * so this node gets no shards. If the application starts the type later, Akka keeps that
 * coordinator.
 */
public final class StandInCoordinators {
  /** The time that a starting application gets to start a type itself, with its own settings. */
  private static final Duration GRACE_PERIOD = Duration.ofSeconds(5);

  /** Starting and stopping a region takes milliseconds, unless the process is paused. */
  private static final Duration REGION_TIMEOUT = Duration.ofMinutes(10);

  private record GracePeriodElapsed() {}

  private final ActorSystem<?> system;
  private final TimerScheduler<Object> timers;
  private List<ShardTypeDeclaration> announced = List.of();

  private StandInCoordinators(ActorSystem<?> system, TimerScheduler<Object> timers) {
    this.system = system;
    this.timers = timers;
  }

  /** Starts the actor, unless this node could not run sharded actors safely. */
  public static void start(ActorSystem<?> system) {
    if (DowningCheck.isConfigured(system.settings().config())) {
      system.systemActorOf(
          ActorFailurePolicy.RESTART.supervise(create()),
          "tidemark-stand-in-coordinators",
          DispatcherSelector.fromConfig("tidemark.blocking-dispatcher"));
    }
  }

  private static Behavior<Object> create() {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  ActorSystem<?> system = context.getSystem();
                  system
                      .receptionist()
                      .tell(
                          Receptionist.subscribe(
                              ShardTypeDeclaration.KEY, context.getSelf().narrow()));
                  var standIns = new StandInCoordinators(system, timers);
                  return Behaviors.receive(Object.class)
                      .onMessage(Receptionist.Listing.class, standIns::onListing)
                      .onMessage(GracePeriodElapsed.class, elapsed -> standIns.startMissing())
                      .build();
                }));
  }

  private Behavior<Object> onListing(Receptionist.Listing listing) {
    announced =
        listing.getServiceInstances(ShardTypeDeclaration.KEY).stream()
            .map(marker -> ShardTypeDeclaration.fromActorName(system, marker.path().name()))
            .distinct()
            // Akka makes a role's store durable only if its first type remembers entities.
            .sorted(Comparator.comparing(type -> !type.remembersEntities()))
            .toList();
    if (!announced.isEmpty() && !timers.isTimerActive(new GracePeriodElapsed())) {
      timers.startSingleTimer(new GracePeriodElapsed(), GRACE_PERIOD);
    }
    return Behaviors.same();
  }

  private Behavior<Object> startMissing() {
    ClusterSharding sharding = ClusterSharding.get(system);
    for (ShardTypeDeclaration type : announced) {
      if (Cluster.get(system).getSelfRoles().contains(type.role())
          && !sharding.getShardTypeNames().contains(type.typeName())
          && !FatalFailureMonitor.get(system).isShuttingDown()) {
        StartedShardTypes.ID
            .apply(system)
            .standIn(type.typeName(), () -> startCoordinator(sharding, type));
      }
    }
    return Behaviors.same();
  }

  /**
   * Starts a type's coordinator, and completes when the application may start the type itself. Not
   * every supported version can start a coordinator without a shard region, so this method starts a
   * region that accepts no messages, and stops it at once.
   */
  private CompletionStage<?> startCoordinator(ClusterSharding sharding, ShardTypeDeclaration type) {
    // Akka starts the parent of all coordinators lazily, and a proxy is the least that needs it.
    ActorRef proxy = sharding.startProxy("tidemark-stand-in", Optional.empty(), new NoMessages());
    system.classicSystem().stop(proxy);
    ConversionCheck.markStandIn(system, type.typeName());
    // ClusterSharding.start would remember the region, and return it to the application later.
    var start =
        new ClusterShardingGuardian.Start(
            type.typeName(),
            entityId -> akka.actor.Props.empty(),
            settingsOf(type),
            PartialFunction.empty(),
            message -> "",
            new LeaderAllocationStrategy(type.typeName(), type.topic(), type.shardIds()),
            PoisonPill.getInstance());
    ActorSelection guardian = system.classicSystem().actorSelection(proxy.path().parent());
    return ForeignStages.detach(Patterns.ask(guardian, start, REGION_TIMEOUT))
        .thenCompose(started -> stop(((ClusterShardingGuardian.Started) started).shardRegion()));
  }

  private static CompletionStage<Boolean> stop(ActorRef region) {
    return ForeignStages.detach(Patterns.gracefulStop(region, REGION_TIMEOUT));
  }

  private ClusterShardingSettings settingsOf(ShardTypeDeclaration type) {
    return ClusterShardingSettings.create(
        ConfigFactory.parseMap(
                Map.of(
                    "role", type.role(),
                    "remember-entities", type.remembersEntities(),
                    "rebalance-interval", PartitionShardType.REBALANCE_INTERVAL))
            .withFallback(system.settings().config().getConfig("akka.cluster.sharding")));
  }

  private static final class NoMessages extends ShardRegion.HashCodeMessageExtractor {
    NoMessages() {
      super(/* maxNumberOfShards= */ 1);
    }

    @Override
    public String entityId(Object message) {
      return "";
    }
  }
}
