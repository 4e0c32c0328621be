package io.tidemark.cluster.internal.join;

import akka.actor.Address;
import akka.actor.AddressFromURIString;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent.CurrentClusterState;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import com.typesafe.config.Config;
import io.tidemark.cluster.internal.HostSettingsCheck;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.cluster.internal.NodeMetadataCache;
import io.tidemark.cluster.internal.PeerCrashDetector;
import io.tidemark.cluster.internal.join.ClusterJoinCore.Effect;
import io.tidemark.cluster.internal.join.ClusterJoinCore.Status;
import io.tidemark.cluster.internal.join.ClusterJoinCore.View;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;

/**
 * Runs {@link ClusterJoinCore} on every node, so that the node becomes a member of the Akka cluster
 * that the controller quorum recognizes. It reads only the node's own copies of the metadata and of
 * Akka's membership, and sends nothing while they agree.
 *
 * <p>It shuts the node down if the quorum has excluded it and its application needs the membership,
 * because only a restart can end that.
 */
final class ClusterJoinActor extends AbstractBehavior<Object> {
  static final String NAME = "tidemark-join";

  private static final Duration NEWCOMER_INTERVAL = Duration.ofMillis(50);
  private static final Duration MEMBER_INTERVAL = Duration.ofMillis(500);

  /**
   * After this time, a node that is still outside may stay there for days, and checks less often.
   */
  private static final Duration NEWCOMER_TIME = Duration.ofSeconds(30);

  /**
   * The time that is added to Akka's configured downing time, to allow for the failure detector's
   * heartbeat interval, for gossip and for pauses.
   */
  private static final Duration DOWNING_MARGIN = Duration.ofSeconds(7);

  private record Check() {}

  /**
   * The parts of the node that this actor uses.
   *
   * @param restartNode returns the argument of {@code Tidemark.joinCluster}, if that was called
   */
  record NodeContext(
      NodeMetadataCache metadata,
      BrokerApi broker,
      PeerCrashDetector peers,
      DeadMemberReporter deadMembers,
      BooleanSupplier isMembershipNeeded,
      Supplier<Optional<Runnable>> restartNode) {}

  private final Logger log = EscapingLogger.of(ClusterJoinActor.class);
  private final TimerScheduler<Object> timers;
  private final NodeContext node;
  private final ActorSystem<?> system;
  private final Cluster cluster;
  private final ClusterJoinCore.Setup setup;
  private final ClusterJoinCore core;
  private boolean hasJoined;
  private boolean isExcluded;
  private boolean isRestarting;

  private ClusterJoinActor(
      ActorContext<Object> context, TimerScheduler<Object> timers, NodeContext node) {
    super(context);
    this.timers = timers;
    this.node = node;
    this.system = context.getSystem();
    this.cluster = Cluster.get(system);
    Config config = system.settings().config();
    Duration downingTime =
        config
            .getDuration("akka.cluster.failure-detector.acceptable-heartbeat-pause")
            .plus(config.getDuration("akka.cluster.split-brain-resolver.stable-after"))
            .plus(DOWNING_MARGIN);
    this.setup =
        new ClusterJoinCore.Setup(
            cluster.selfUniqueAddress().longUid(),
            NodeAddresses.hostPort(cluster.selfAddress()),
            downingTime.toNanos(),
            cluster.getSelfRoles().contains(HostSettingsCheck.FAILOVER_ROLE));
    this.core = new ClusterJoinCore(setup);
  }

  static Behavior<Object> create(NodeContext node) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.getSelf().tell(new Check());
                  return new ClusterJoinActor(context, timers, node);
                }));
  }

  @Override
  public Receive<Object> createReceive() {
    return newReceiveBuilder().onMessage(Check.class, this::onCheck).build();
  }

  /**
   * Lets the core compare the metadata with Akka's membership, executes the resulting effects, and
   * schedules the next check.
   */
  private Behavior<Object> onCheck(Check check) {
    MetadataImage metadata = node.broker().image();
    View view = readView();
    // During a shutdown, all members disappear from the view, and a restart is not wanted. This is
    // checked after reading the view, which may have caught the beginning of the shutdown.
    boolean isShuttingDown =
        view.status() == Status.DOWN
            ? CoordinatedShutdown.get(system).getShutdownReason().isPresent()
            : FatalFailureMonitor.get(system).isShuttingDown();
    if (!isShuttingDown && !isRestarting) {
      long nowNanos = System.nanoTime();
      core.decide(metadata, view, node.peers().deadBrokerIds(), nowNanos).forEach(this::execute);
      node.deadMembers().update(metadata, setup.downingTimeNanos(), nowNanos);
      // A node that is down has already been dealt with as the application's settings say.
      if (view.status() != Status.DOWN && isExcluded && node.isMembershipNeeded().getAsBoolean()) {
        downSelfForRestart();
      }
    }
    boolean isMember = hasJoined && metadata.nodes().recognizedCluster().hasMember(setup.uid());
    boolean isNewcomer = !isMember && system.uptime() < NEWCOMER_TIME.toSeconds();
    timers.startSingleTimer(check, isNewcomer ? NEWCOMER_INTERVAL : MEMBER_INTERVAL);
    return this;
  }

  private Address addressOf(String hostAndPort) {
    Address self = cluster.selfAddress();
    return AddressFromURIString.parse(self.protocol() + "://" + self.system() + "@" + hostAndPort);
  }

  /**
   * Reads this node's current view of its Akka cluster, and remembers whether the node has ever
   * been a member.
   */
  private View readView() {
    CurrentClusterState state = cluster.state();
    Set<Address> seenByAddresses = state.getSeenBy();
    Set<Long> members = new HashSet<>();
    Set<Long> seenBy = new HashSet<>();
    MemberStatus selfStatus = MemberStatus.removed();
    for (Member member : state.getMembers()) {
      long uid = member.uniqueAddress().longUid();
      members.add(uid);
      if (seenByAddresses.contains(member.address())) {
        seenBy.add(uid);
      }
      if (uid == setup.uid()) {
        selfStatus = member.status();
        hasJoined = true;
      }
    }
    return new View(statusOf(selfStatus), members, seenBy);
  }

  /**
   * Translates this node's member status for the core. Akka reports "removed" both before a node
   * joins and after it has been removed, and the core must tell these apart.
   */
  private Status statusOf(MemberStatus selfStatus) {
    if (cluster.isTerminated() || selfStatus.equals(MemberStatus.down())) {
      return Status.DOWN;
    }
    if (!hasJoined) {
      return node.restartNode().get().isPresent() ? Status.WANTS_TO_JOIN : Status.OUTSIDE;
    }
    if (selfStatus.equals(MemberStatus.removed())) {
      return Status.DOWN;
    }
    boolean isJoining =
        selfStatus.equals(MemberStatus.joining()) || selfStatus.equals(MemberStatus.weaklyUp());
    return isJoining ? Status.JOINING : Status.UP;
  }

  private void execute(Effect effect) {
    switch (effect) {
      case Effect.SendToController send ->
          node.broker().sendToController(Caller.APPLICATION, send.request(), response -> {});
      case Effect.Join join -> cluster.join(addressOf(join.address()));
      case Effect.Restart _ -> {
        isExcluded = true;
        if (!node.isMembershipNeeded().getAsBoolean()) {
          log.warn(
              "The node at {} is not in the Akka cluster that the controller quorum recognizes, and"
                  + " can join it only after a restart. It keeps running, because topics and state"
                  + " machines do not depend on that",
              setup.address());
        }
      }
    }
  }

  /**
   * Shuts the node down like any downed member. Downing stops its singletons at once, whereas a
   * graceful shutdown would hand them over to other members of the wrong cluster.
   */
  private void downSelfForRestart() {
    isRestarting = true;
    log.warn(
        "The node at {} downs itself and must be restarted, because it is not in the Akka cluster that the"
            + " controller quorum recognizes. That cluster has removed it, or was formed without it."
            + " After the restart, it can join the others",
        setup.address());
    cluster.down(cluster.selfAddress());
    if (system.settings().config().getBoolean("akka.cluster.run-coordinated-shutdown-when-down")) {
      // Start the shutdown here, so that the callback cannot give it another reason and exit code.
      CoordinatedShutdown.get(system).runAll(CoordinatedShutdown.clusterDowningReason());
    }
    node.restartNode().get().ifPresent(this::runRestartCallback);
  }

  private void runRestartCallback(Runnable restartNode) {
    CompletableFuture.runAsync(restartNode, ApplicationDispatcher.pool(system))
        .exceptionally(
            failure -> {
              log.error("The function that was passed to joinCluster has failed", failure);
              return null;
            });
  }
}
