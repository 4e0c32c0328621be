package io.tidemark.cluster.internal.sharding.actor;

import akka.actor.ActorIdentity;
import akka.actor.Identify;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.ClusterEvent.MemberEvent;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Subscribe;
import akka.pattern.Patterns;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Refuses a rolling deployment that converts an entity type from {@code ClusterSharding.init} to
 * the sharding by partition. The shard coordinator then still runs the old code, and would allocate
 * the old and the new shard of the same entity. If an older member runs the type in the old way,
 * this class stops the local shard region and fails the node, so that the deployment stops at its
 * first node. Younger members are left to {@link LeaderAllocationStrategy}.
 *
 * <p>The check's own actor is what tells other members that this one shards the type by partition.
 * Invariant: that actor starts before the shard region, and outlives it.
 */
final class ConversionCheck {
  private static final Logger LOG = EscapingLogger.of(ConversionCheck.class);
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

  private final ActorSystem<?> system;
  private final Cluster cluster;
  private final String typeName;
  private final String actorName;
  private final String regionPath;
  private final CompletableFuture<ActorRef<?>> localRegion = new CompletableFuture<>();

  ConversionCheck(ActorSystem<?> system, String typeName) {
    this.system = system;
    this.cluster = Cluster.get(system);
    this.typeName = typeName;
    String encodedName = URLEncoder.encode(typeName, StandardCharsets.UTF_8);
    this.actorName = "tidemark-partition-sharding-" + encodedName;
    this.regionPath = regionPathOf(system, typeName);
  }

  /** Returns the path of a type's shard region, relative to {@code /system}. */
  static String regionPathOf(ActorSystem<?> system, String typeName) {
    String guardian = system.settings().config().getString("akka.cluster.sharding.guardian-name");
    return guardian + "/" + URLEncoder.encode(typeName, StandardCharsets.UTF_8);
  }

  /**
   * Tells other members that this one stands in for the type's coordinator, so that they do not
   * take its temporary region for an unconverted one. Such a coordinator refuses the old shards.
   */
  static void markStandIn(ActorSystem<?> system, String typeName) {
    system.systemActorOf(
        ActorFailurePolicy.OWNER_DECIDES.supervise(Behaviors.empty()),
        standInName(typeName),
        Props.empty());
  }

  private static String standInName(String typeName) {
    return "tidemark-stand-in-for-" + URLEncoder.encode(typeName, StandardCharsets.UTF_8);
  }

  /** Starts the check and then the shard region, which it returns. */
  <E> ActorRef<E> startWith(Supplier<ActorRef<E>> startRegion) {
    system.systemActorOf(
        ActorFailurePolicy.RESTART.supervise(checkMembers()), actorName, Props.empty());
    ActorRef<E> region = startRegion.get();
    localRegion.complete(region);
    return region;
  }

  /** A joining member sees the others well before it is up and its region can get shards. */
  private Behavior<MemberEvent> checkMembers() {
    return Behaviors.setup(
        context -> {
          cluster.subscriptions().tell(Subscribe.create(context.getSelf(), MemberEvent.class));
          return Behaviors.receiveMessage(
              event -> {
                if (mayRunCoordinator(event.member())) {
                  check(event.member());
                }
                return Behaviors.same();
              });
        });
  }

  private boolean mayRunCoordinator(Member member) {
    Member self = cluster.selfMember();
    MemberStatus status = member.status();
    return (status.equals(MemberStatus.up()) || status.equals(MemberStatus.leaving()))
        && member.dataCenter().equals(self.dataCenter())
        && member.isOlderThan(self);
  }

  private void check(Member member) {
    // In the other order, a member that starts the type between the lookups would seem unconverted.
    lacksActor(member, regionPath)
        .thenCompose(
            lacksRegion ->
                lacksRegion
                    ? CompletableFuture.completedFuture(false)
                    : lacksActor(member, actorName)
                        .thenCombine(
                            lacksActor(member, standInName(typeName)), Boolean::logicalAnd))
        .whenComplete(
            (isUnconverted, timeout) -> {
              if (timeout == null && isUnconverted) {
                refuseToRunBeside(member);
              } else if (timeout != null && isStillRelevant(member)) {
                check(member);
              }
            });
  }

  private boolean isStillRelevant(Member member) {
    return cluster.state().members().contains(member)
        && !FatalFailureMonitor.get(system).isShuttingDown();
  }

  /** Asks a member for a system actor. Unlike {@code resolveOne}, it tells silence from absence. */
  private CompletionStage<Boolean> lacksActor(Member member, String path) {
    var actor = system.classicSystem().actorSelection(member.address() + "/system/" + path);
    return ForeignStages.detach(Patterns.ask(actor, new Identify(path), LOOKUP_TIMEOUT))
        .thenApply(response -> ((ActorIdentity) response).getActorRef().isEmpty());
  }

  private void refuseToRunBeside(Member member) {
    localRegion.thenAccept(region -> system.classicSystem().stop(Adapter.toClassic(region)));
    String message =
        ("This member shards the entity type '%s' by partition, but the member %s has started that"
                + " type with ClusterSharding.init, so an entity could run on both. To convert the"
                + " type, stop all members before you start the new release")
            .formatted(typeName, member.address());
    LOG.error("{}", message);
    FatalFailureMonitor.get(system).fail(NodeFailure.Reason.CONFLICTING_SHARDING, message);
  }
}
