package io.tidemark.failover.internal;

import static io.tidemark.failover.internal.EntityLeaseGate.hostPort;
import static io.tidemark.internal.time.Deadlines.NEVER;

import akka.actor.AbstractActorWithTimers;
import akka.actor.ActorRef;
import akka.actor.CoordinatedShutdown;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent;
import akka.cluster.ClusterEvent.MemberEvent;
import akka.cluster.ClusterEvent.ReachabilityEvent;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.UniqueAddress;
import akka.event.Logging;
import akka.event.LoggingAdapter;
import akka.pattern.Patterns;
import akka.remote.RemoteActorRefProvider;
import akka.remote.artery.QuarantinedEvent;
import akka.remote.artery.ThisActorSystemQuarantinedEvent;
import com.typesafe.config.Config;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.FailoverHistory;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.failover.internal.lease.ClusterMembershipView;
import io.tidemark.failover.internal.lease.EndedSessions;
import io.tidemark.failover.internal.lease.FailoverCore;
import io.tidemark.failover.internal.lease.FailoverDurationTracker;
import io.tidemark.failover.internal.lease.FailoverEffect;
import io.tidemark.failover.internal.lease.KeepMajorityFallback;
import io.tidemark.failover.internal.lease.OtherMember;
import io.tidemark.failover.internal.lease.SessionLease;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.UntrustedText;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * Runs fast failover on one node, so that the sharded entities of a failed node restart elsewhere
 * without waiting for Akka's split-brain resolver.
 *
 * <p>All decisions are made by {@link FailoverCore}, which performs no I/O. This actor feeds it the
 * time, Akka's membership and the controller quorum's metadata, and carries out the results: it
 * renews this node's lease (its time-limited permission to run entities), downs members whose lease
 * has ended, and shuts this node down if its own lease was revoked. It publishes the lease's expiry
 * time to the entities' mailboxes through {@link EntityLeaseGate}.
 */
final class FailoverActor extends AbstractActorWithTimers {
  /**
   * The time by which the stable period of {@link KeepMajorityFallback} exceeds the failure
   * detector's timeout, to allow for heartbeat intervals, gossip and pauses.
   */
  private static final Duration STABLE_MARGIN = Duration.ofSeconds(7);

  private record NodeStarted(Node node) {}

  private record MetadataChanged(MetadataImage metadata) {}

  private record RenewalResponded(long requestId, ControllerResponse response) {}

  private record Probed(long uid, boolean isBlocked) {}

  private record Tick() {}

  private final LoggingAdapter log = Logging.getLogger(getContext().getSystem(), this);
  private final Cluster cluster = Cluster.get(getContext().getSystem());
  private final EntityLeaseGate gate = EntityLeaseGate.of(getContext().getSystem());
  private final long clockOriginNanos = System.nanoTime();
  private final MembershipReader membership = new MembershipReader(cluster);
  private final GossipAccelerator gossip = new GossipAccelerator(cluster);
  private final DowningProviderSwitch providerSwitch;
  private final FailoverCore core;
  private final FailoverDurationTracker durations;

  /** The Tidemark node, or null until it has started. */
  private @Nullable Node node;

  /** When the timer fires next, or {@code NEVER} if it is not running. */
  private long nextTickNanos = NEVER;

  FailoverActor() {
    Config config = getContext().getSystem().settings().config();
    UniqueAddress self = cluster.selfUniqueAddress();
    String address = hostPort(self.address());
    TidemarkSettings settings =
        TidemarkSettings.from(TidemarkSettings.withBoundAddress(config, address), self.longUid());
    long sessionTimeoutNanos = settings.controller().sessionTimeout().toNanos();
    this.durations = new FailoverDurationTracker(sessionTimeoutNanos);
    Duration acceptableHeartbeatPause =
        config.getDuration("akka.cluster.failure-detector.acceptable-heartbeat-pause");
    Duration stableAfter = config.getDuration(EntityLeaseGate.STABLE_AFTER_PATH);
    this.providerSwitch = new DowningProviderSwitch(getContext(), stableAfter);
    this.core =
        new FailoverCore(
            new FailoverCore.Setup(
                settings.brokerId(),
                self.longUid(),
                address,
                sessionTimeoutNanos,
                stableAfter.toNanos()),
            new SessionLease(),
            new EndedSessions(sessionTimeoutNanos),
            new KeepMajorityFallback(
                self.longUid(),
                address,
                this::voterAddresses,
                acceptableHeartbeatPause.plus(STABLE_MARGIN).toNanos()),
            nowNanos());
  }

  /**
   * Schedules the first tick, and waits for the Tidemark node on another thread, because this actor
   * may have to run the downing provider before the node has started.
   */
  @Override
  public void preStart() {
    FatalFailureMonitor.get(getContext().getSystem()).watch(getSelf());
    getContext()
        .getSystem()
        .eventStream()
        .subscribe(getSelf(), ThisActorSystemQuarantinedEvent.class);
    scheduleTickSoon();
    Executor blocking =
        getContext().getSystem().dispatchers().lookup("tidemark.blocking-dispatcher");
    akka.actor.ActorSystem system = getContext().getSystem();
    Patterns.pipe(
            CompletableFuture.supplyAsync(
                () -> new NodeStarted(Node.of(Tidemark.get(Adapter.toTyped(system)).system())),
                blocking),
            getContext().getDispatcher())
        .to(getSelf());
  }

  /**
   * Fails the node instead of restarting, because a new core would have forgotten which leases have
   * ended, possibly including this node's own.
   */
  @Override
  public void postRestart(Throwable cause) {
    FatalFailureMonitor.get(getContext().getSystem()).reportFailure("failover of entities", cause);
    getContext().stop(getSelf());
  }

  @Override
  public void postStop() {
    getContext().getSystem().eventStream().unsubscribe(getSelf());
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(NodeStarted.class, this::onNodeStarted)
        .match(MetadataChanged.class, this::onMetadataChanged)
        .match(MemberEvent.class, this::onMemberChanged)
        .match(RenewalResponded.class, this::onRenewalResponded)
        .match(Probed.class, it -> core.handleProbeResult(it.uid(), it.isBlocked()))
        .match(ReachabilityEvent.class, event -> scheduleTickSoon())
        .match(Tick.class, tick -> onTimerFired())
        .match(ThisActorSystemQuarantinedEvent.class, this::onQuarantined)
        .match(akka.actor.Status.Failure.class, this::onNodeStartFailed)
        .build();
  }

  private void onNodeStarted(NodeStarted started) {
    node = started.node();
    ActorRef self = getSelf();
    node.addObserver(metadata -> self.tell(new MetadataChanged(metadata), ActorRef.noSender()));
    cluster.subscribe(
        self, ClusterEvent.initialStateAsEvents(), MemberEvent.class, ReachabilityEvent.class);
  }

  /**
   * Logs that the Tidemark node has failed to start. Nothing else is needed, because without a node
   * there is no lease, so no entity can run.
   */
  private void onNodeStartFailed(akka.actor.Status.Failure failure) {
    log.error(
        "Entities do not run: Tidemark has not started: {}",
        UntrustedText.escape(failure.cause().toString()));
  }

  private void onMetadataChanged(MetadataChanged changed) {
    MetadataImage metadata = changed.metadata();
    execute(core.applyMetadata(metadata.nextOffset(), metadata.brokers().values(), nowNanos()));
    durations.applyMetadata(metadata.brokers().values(), controllerId(), nowNanos());
    // React to a newly fenced member immediately instead of at the next tick.
    onTick();
  }

  /**
   * Records a member's departure for the measurement of downtime, and quarantines a member that was
   * downed and removed.
   */
  private void onMemberChanged(MemberEvent event) {
    scheduleTickSoon();
    long uid = event.member().uniqueAddress().longUid();
    MemberStatus status = event.member().status();
    if (status == MemberStatus.leaving() || status == MemberStatus.exiting()) {
      durations.recordGracefulLeave(uid);
    } else if (status == MemberStatus.removed() && !cluster.isTerminated()) {
      // A node that is shutting down sees all members as removed, which is not a failover.
      durations.recordRemoval(uid, nowNanos());
      if (event instanceof ClusterEvent.MemberRemoved removed
          && removed.previousStatus() == MemberStatus.down()
          && uid != cluster.selfUniqueAddress().longUid()) {
        // Without a quarantine, the removed member could see this node as reachable, and its
        // KeepMajorityFallback could resume entities that have moved.
        quarantine(event.member().uniqueAddress());
      }
    }
  }

  private void onTimerFired() {
    nextTickNanos = NEVER;
    onTick();
  }

  /**
   * Ends a rest with a tick after the short interval. A tick at once could be too early after a
   * cluster event, because Akka may update its own view of the membership only afterwards.
   */
  private void scheduleTickSoon() {
    scheduleTick(nowNanos() + FailoverCore.TICK_NANOS);
  }

  /** Starts the timer, unless an earlier tick is already scheduled. */
  private void scheduleTick(long deadlineNanos) {
    if (deadlineNanos < nextTickNanos) {
      nextTickNanos = deadlineNanos;
      Duration delay = Duration.ofNanos(Math.max(0, deadlineNanos - nowNanos()));
      getTimers().startSingleTimer("tick", new Tick(), delay);
    }
  }

  /**
   * Lets the core decide on the current membership and time, carries out its effects, and publishes
   * the lease's expiry time to the entities' mailboxes.
   */
  private void onTick() {
    gate.customMailboxGuard().suspendUnprotectedEntities();
    if (cluster.isTerminated()) {
      // The actor system can outlive its membership, but its entities now belong to other nodes.
      gate.closePermanently();
      return;
    }
    ClusterMembershipView view = membership.read();
    execute(core.handleTimePassed(view, nowNanos()));
    providerSwitch.applyRule(core.downingRule());
    // Without a lease, the expiry can be Long.MIN_VALUE, which would overflow in the gate.
    gate.openUntil(clockOriginNanos + Math.max(-1, core.leaseExpiryNanos()));
    gate.setReadyMembers(core.readyMemberAddresses(view));
    durations
        .drainCompleted()
        .forEach(it -> FailoverReporter.report(it, FailoverHistory.of(startedNode().system())));
    scheduleTick(core.nextTickNanos(view, nowNanos()));
    if (gossip.accelerateIfChanging(nowNanos())) {
      scheduleTickSoon();
    }
  }

  /**
   * Returns the addresses of the controller quorum's voters, or an empty list until the node has
   * started.
   */
  private List<String> voterAddresses() {
    return node == null ? List.of() : node.status().voterAddresses();
  }

  /** Returns the broker ID of the active controller, or -1 if it is unknown. */
  private int controllerId() {
    return startedNode().broker().image().brokers().values().stream()
        .filter(broker -> startedNode().status().isController(broker.address()))
        .mapToInt(RegisteredBroker::id)
        .findAny()
        .orElse(-1);
  }

  private void onRenewalResponded(RenewalResponded renewal) {
    core.handleRenewalResponse(renewal.requestId(), renewal.response(), nowNanos());
    if (renewal.response() instanceof ControllerResponse.SessionConfirmed) {
      durations.recordLeaseRenewal(controllerId(), nowNanos());
    }
    onTick();
  }

  /**
   * Shuts this node down if another cluster member has quarantined it. A quarantine by an actor
   * system outside this cluster is ignored, because that system cannot take over any entities.
   */
  private void onQuarantined(ThisActorSystemQuarantinedEvent event) {
    boolean byMember =
        membership.read().others().stream()
            .anyMatch(member -> member.uid() == event.remoteAddress().uid());
    if (byMember) {
      execute(core.handleQuarantine());
    }
  }

  private void execute(List<FailoverEffect> effects) {
    for (FailoverEffect effect : effects) {
      switch (effect) {
        case FailoverEffect.RenewLease renewal -> sendLeaseRenewal(renewal);
        case FailoverEffect.Revoke revoke ->
            startedNode()
                .broker()
                .sendToController(Caller.APPLICATION, revoke.request(), response -> {});
        case FailoverEffect.ProbeRemoting probe -> probeRemoting(probe.member().uid());
        case FailoverEffect.Down down -> downMember(down.member());
        case FailoverEffect.ShutDownNode _ -> shutDownNode();
        case FailoverEffect.Report report -> logReport(report);
      }
    }
  }

  /**
   * Uses a thread of its own, because a hanging disk can occupy the dispatcher for blocking work.
   */
  private void probeRemoting(long uid) {
    akka.actor.ActorSystem system = getContext().getSystem();
    if (!system.settings().config().getString("akka.remote.artery.transport").endsWith("tcp")) {
      // With UDP, a healthy member would refuse the connection too.
      return;
    }
    ActorRef self = getSelf();
    for (Member member : cluster.state().getMembers()) {
      if (member.uniqueAddress().longUid() == uid) {
        Runnable probe =
            () ->
                self.tell(
                    new Probed(uid, RemotingProbe.isBlocked(member.address())),
                    ActorRef.noSender());
        FatalFailureMonitor.get(system).startThread("tidemark-remoting-probe", probe);
      }
    }
  }

  /** Stops this node's entities, and shuts the node down as Akka does with a downed member. */
  private void shutDownNode() {
    gate.closePermanently();
    if (cluster.selfMember().status() == MemberStatus.removed()) {
      CoordinatedShutdown.get(getContext().getSystem())
          .run(CoordinatedShutdown.clusterDowningReason());
    } else {
      cluster.down(cluster.selfAddress());
    }
  }

  private void sendLeaseRenewal(FailoverEffect.RenewLease renewal) {
    ActorRef self = getSelf();
    boolean completesStart = renewal.isStarting() && startedNode().readiness().isCaughtUp();
    startedNode()
        .broker()
        .sendToController(
            Caller.APPLICATION,
            new ConfirmSession(
                startedNode().brokerId(),
                renewal.incarnation(),
                completesStart,
                renewal.missedResponse()),
            response ->
                self.tell(
                    new RenewalResponded(renewal.requestId(), response), ActorRef.noSender()));
  }

  /**
   * Quarantines and downs a member. Akka removes a downed member only when it is also unreachable,
   * which the failure detector would notice much later. If the member is still alive, it learns of
   * the quarantine as soon as it sends a message, and shuts down.
   */
  private void downMember(OtherMember failedMember) {
    for (Member member : cluster.state().getMembers()) {
      UniqueAddress uniqueAddress = member.uniqueAddress();
      if (uniqueAddress.longUid() == failedMember.uid()) {
        quarantine(uniqueAddress);
        // Publish the event as well, because the transport ignores the quarantine when it has no
        // connection to the member.
        getContext()
            .getSystem()
            .eventStream()
            .publish(
                new QuarantinedEvent(
                    new akka.remote.UniqueAddress(
                        uniqueAddress.address(), uniqueAddress.longUid())));
        cluster.down(uniqueAddress.address());
      }
    }
  }

  private void quarantine(UniqueAddress member) {
    ExtendedActorSystem system = (ExtendedActorSystem) getContext().getSystem();
    ((RemoteActorRefProvider) system.provider())
        .quarantine(member.address(), Option.apply(member.longUid()), "its entities have moved");
  }

  private void logReport(FailoverEffect.Report report) {
    // When all nodes stop at once, the last one loses its lease, which needs no attention.
    boolean isShuttingDown =
        CoordinatedShutdown.get(getContext().getSystem()).getShutdownReason().isPresent();
    if (report.isWarning() && !isShuttingDown) {
      log.warning(UntrustedText.escape(report.message()));
    } else {
      log.info(UntrustedText.escape(report.message()));
    }
  }

  /**
   * Returns the nanoseconds since this actor was created, because the core needs times that are
   * never negative.
   */
  private long nowNanos() {
    return System.nanoTime() - clockOriginNanos;
  }

  /**
   * Returns the Tidemark node, for work that follows from its metadata and so cannot precede its
   * start.
   */
  private Node startedNode() {
    if (node == null) {
      throw new IllegalStateException("metadata arrives only after the node has started");
    }
    return node;
  }
}
