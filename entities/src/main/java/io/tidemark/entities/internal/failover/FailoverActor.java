package io.tidemark.entities.internal.failover;

import static io.tidemark.entities.internal.failover.EntityLeaseGate.hostPort;

import akka.actor.AbstractActorWithTimers;
import akka.actor.ActorRef;
import akka.actor.CoordinatedShutdown;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent;
import akka.cluster.ClusterEvent.MemberEvent;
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
import io.tidemark.cluster.internal.NodeObserver;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.entities.internal.lease.ClusterMembershipView;
import io.tidemark.entities.internal.lease.EndedSessions;
import io.tidemark.entities.internal.lease.FailoverCore;
import io.tidemark.entities.internal.lease.FailoverDurationTracker;
import io.tidemark.entities.internal.lease.FailoverEffect;
import io.tidemark.entities.internal.lease.KeepMajorityFallback;
import io.tidemark.entities.internal.lease.OtherMember;
import io.tidemark.entities.internal.lease.SessionLease;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.UntrustedText;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import scala.Option;

/** The shell of {@link FailoverCore}; {@code FastFailover} starts it on each node. */
final class FailoverActor extends AbstractActorWithTimers {
  private static final Duration TICK = Duration.ofMillis(50);

  /** For the intervals of heartbeats and gossip, and for pauses. */
  private static final Duration STABLE_MARGIN = Duration.ofSeconds(7);

  private record Started(Node tidemark) {}

  private record MetadataChanged(MetadataImage metadata) {}

  private record ProcessEnded(UUID incarnation) {}

  private record Confirmed(long requestId, ControllerResponse response) {}

  private record Tick() {}

  private final LoggingAdapter log = Logging.getLogger(getContext().getSystem(), this);
  private final Cluster cluster = Cluster.get(getContext().getSystem());
  private final EntityLeaseGate gate = EntityLeaseGate.of(getContext().getSystem());
  private final long origin = System.nanoTime();
  private final MembershipReader membership = new MembershipReader(cluster);
  private final DowningProviderSwitch provider;
  private final FailoverCore core;
  private final FailoverDurationTracker times;

  @SuppressWarnings("NullAway.Init") // Null until the node has started.
  private Node tidemark;

  FailoverActor() {
    Config config = getContext().getSystem().settings().config();
    UniqueAddress self = cluster.selfUniqueAddress();
    String address = hostPort(self.address());
    TidemarkSettings settings =
        TidemarkSettings.from(TidemarkSettings.withBoundAddress(config, address), self.longUid());
    long session = settings.controller().sessionTimeout().toNanos();
    this.times = new FailoverDurationTracker(session);
    Duration pause = config.getDuration("akka.cluster.failure-detector.acceptable-heartbeat-pause");
    Duration stableAfter = config.getDuration(EntityLeaseGate.STABLE_AFTER);
    this.provider = new DowningProviderSwitch(getContext(), stableAfter);
    this.core =
        new FailoverCore(
            new FailoverCore.Setup(
                settings.brokerId(), self.longUid(), address, session, stableAfter.toNanos()),
            new SessionLease(),
            new EndedSessions(session),
            new KeepMajorityFallback(
                self.longUid(), address, this::voters, pause.plus(STABLE_MARGIN).toNanos()),
            now());
  }

  /** Waits for the node on another thread, because the downing provider may be needed earlier. */
  @Override
  public void preStart() {
    FatalFailureMonitor.get(getContext().getSystem()).watch(getSelf());
    getContext()
        .getSystem()
        .eventStream()
        .subscribe(getSelf(), ThisActorSystemQuarantinedEvent.class);
    getTimers().startTimerWithFixedDelay("tick", new Tick(), TICK);
    Executor blocking =
        getContext().getSystem().dispatchers().lookup("tidemark.blocking-dispatcher");
    akka.actor.ActorSystem system = getContext().getSystem();
    Patterns.pipe(
            CompletableFuture.supplyAsync(
                () -> new Started(Node.of(Tidemark.get(Adapter.toTyped(system)).system())),
                blocking),
            getContext().getDispatcher())
        .to(getSelf());
  }

  /** A new core would not know which sessions have ended, or that this node must end. */
  @Override
  public void postRestart(Throwable cause) {
    FatalFailureMonitor.get(getContext().getSystem()).failed("failover of entities", cause);
    getContext().stop(getSelf());
  }

  @Override
  public void postStop() {
    getContext().getSystem().eventStream().unsubscribe(getSelf());
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .match(Started.class, this::onStarted)
        .match(MetadataChanged.class, this::onMetadataChanged)
        .match(ProcessEnded.class, this::onProcessEnded)
        .match(MemberEvent.class, this::onMemberChanged)
        .match(Confirmed.class, this::onConfirmed)
        .match(Tick.class, tick -> timePassed())
        .match(ThisActorSystemQuarantinedEvent.class, this::onQuarantined)
        .match(akka.actor.Status.Failure.class, this::onNotStarted)
        .build();
  }

  private void onStarted(Started started) {
    tidemark = started.tidemark();
    ActorRef self = getSelf();
    tidemark.observe(
        new NodeObserver() {
          @Override
          public void metadataChanged(MetadataImage metadata) {
            self.tell(new MetadataChanged(metadata), ActorRef.noSender());
          }

          @Override
          public void processEnded(UUID incarnation) {
            self.tell(new ProcessEnded(incarnation), ActorRef.noSender());
          }
        });
    cluster.subscribe(self, ClusterEvent.initialStateAsEvents(), MemberEvent.class);
  }

  /** Its actor system ends by itself then. */
  private void onNotStarted(akka.actor.Status.Failure failure) {
    log.error(
        "Entities do not run: Tidemark has not started: {}",
        UntrustedText.escape(failure.cause().toString()));
  }

  private void onMetadataChanged(MetadataChanged changed) {
    MetadataImage metadata = changed.metadata();
    perform(core.metadataChanged(metadata.nextOffset(), metadata.brokers().values(), now()));
    times.metadataChanged(metadata.brokers().values(), controllerId(), now());
    // A member that was fenced goes now.
    timePassed();
  }

  private void onProcessEnded(ProcessEnded ended) {
    core.processEnded(ended.incarnation());
    times.processEnded(FailoverCore.uidOf(ended.incarnation()), now());
  }

  private void onMemberChanged(MemberEvent event) {
    long uid = event.member().uniqueAddress().longUid();
    MemberStatus status = event.member().status();
    if (status == MemberStatus.leaving() || status == MemberStatus.exiting()) {
      times.left(uid);
    } else if (status == MemberStatus.removed() && !cluster.isTerminated()) {
      // Not while this node ends: it sees all members as removed then.
      times.removed(uid, now());
      if (event instanceof ClusterEvent.MemberRemoved removed
          && removed.previousStatus() == MemberStatus.down()
          && uid != cluster.selfUniqueAddress().longUid()) {
        // KeepMajorityFallback relies on it: a removed member never takes this node for reachable.
        quarantine(event.member().uniqueAddress());
      }
    }
  }

  private void timePassed() {
    gate.customMailboxes().refuseUnprotected();
    if (cluster.isTerminated()) {
      // The actor system can outlive its membership, but its entities now belong to other nodes.
      gate.end();
      return;
    }
    ClusterMembershipView view = membership.read();
    perform(core.timePassed(view, now()));
    provider.follow(core.rule());
    gate.openUntil(origin + Math.max(-1, core.leaseEndsAt()));
    gate.othersAreReady(core.ready(view));
    times.takeComplete().forEach(it -> FailoverReporter.report(it, tidemark.failovers()));
  }

  private List<String> voters() {
    return tidemark == null ? List.of() : tidemark.voterAddresses();
  }

  private int controllerId() {
    return tidemark.broker().image().brokers().values().stream()
        .filter(broker -> tidemark.isController(broker.address()))
        .mapToInt(RegisteredBroker::id)
        .findAny()
        .orElse(-1);
  }

  private void onConfirmed(Confirmed answer) {
    core.confirmed(answer.requestId(), answer.response(), now());
    if (answer.response() instanceof ControllerResponse.SessionConfirmed) {
      times.confirmed(controllerId(), now());
    }
    timePassed();
  }

  /** By a member of another cluster that means nothing. */
  private void onQuarantined(ThisActorSystemQuarantinedEvent event) {
    boolean byMember =
        membership.read().others().stream()
            .anyMatch(member -> member.uid() == event.remoteAddress().uid());
    if (byMember) {
      perform(core.quarantined());
    }
  }

  private void perform(List<FailoverEffect> effects) {
    for (FailoverEffect effect : effects) {
      if (effect instanceof FailoverEffect.Confirm confirm) {
        confirm(confirm);
      } else if (effect instanceof FailoverEffect.Revoke revoke) {
        tidemark.broker().control(Caller.APPLICATION, revoke.request(), answer -> {});
      } else if (effect instanceof FailoverEffect.Down down) {
        down(down.member());
      } else if (effect instanceof FailoverEffect.ShutDownNode) {
        endNode();
      } else if (effect instanceof FailoverEffect.Report report) {
        report(report);
      } else {
        throw new IllegalArgumentException("unknown effect " + effect);
      }
    }
  }

  /** As Akka does with a member that was removed. */
  private void endNode() {
    gate.end();
    if (cluster.selfMember().status() == MemberStatus.removed()) {
      CoordinatedShutdown.get(getContext().getSystem())
          .run(CoordinatedShutdown.clusterDowningReason());
    } else {
      cluster.down(cluster.selfAddress());
    }
  }

  private void confirm(FailoverEffect.Confirm confirm) {
    ActorRef self = getSelf();
    tidemark
        .broker()
        .control(
            Caller.APPLICATION,
            new ConfirmSession(tidemark.brokerId(), confirm.incarnation()),
            answer -> self.tell(new Confirmed(confirm.requestId(), answer), ActorRef.noSender()));
  }

  /**
   * Akka removes a member only when it is unreachable, too, and would find that out much later. A
   * member that lives learns of the quarantine as soon as it sends anything, and ends.
   */
  private void down(OtherMember fenced) {
    for (Member member : cluster.state().getMembers()) {
      UniqueAddress unique = member.uniqueAddress();
      if (unique.longUid() == fenced.uid()) {
        quarantine(unique);
        // The transport ignores that when it has no connection to the member.
        getContext()
            .getSystem()
            .eventStream()
            .publish(
                new QuarantinedEvent(
                    new akka.remote.UniqueAddress(unique.address(), unique.longUid())));
        cluster.down(unique.address());
      }
    }
  }

  private void quarantine(UniqueAddress member) {
    ExtendedActorSystem system = (ExtendedActorSystem) getContext().getSystem();
    ((RemoteActorRefProvider) system.provider())
        .quarantine(member.address(), Option.apply(member.longUid()), "its entities have moved");
  }

  private void report(FailoverEffect.Report report) {
    if (report.warning()) {
      log.warning(UntrustedText.escape(report.message()));
    } else {
      log.info(UntrustedText.escape(report.message()));
    }
  }

  private long now() {
    return System.nanoTime() - origin;
  }
}
