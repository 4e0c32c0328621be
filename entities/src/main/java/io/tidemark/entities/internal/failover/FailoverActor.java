package io.tidemark.entities.internal.failover;

import static io.tidemark.entities.internal.failover.EntityLeaseGate.hostPort;

import akka.actor.AbstractActorWithTimers;
import akka.actor.ActorRef;
import akka.actor.CoordinatedShutdown;
import akka.actor.ExtendedActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.cluster.ClusterEvent;
import akka.cluster.ClusterEvent.CurrentClusterState;
import akka.cluster.ClusterEvent.MemberEvent;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.Reachability;
import akka.cluster.UniqueAddress;
import akka.event.Logging;
import akka.event.LoggingAdapter;
import akka.pattern.Patterns;
import akka.remote.RemoteActorRefProvider;
import akka.remote.artery.QuarantinedEvent;
import akka.remote.artery.ThisActorSystemQuarantinedEvent;
import akka.stream.SystemMaterializer;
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
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** The shell of {@link FailoverCore}; Akka Cluster starts it on each node. */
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
  private final FailoverCore core;
  private final FailoverDurationTracker times;

  @SuppressWarnings("NullAway.Init") // The first message sets it.
  private Node tidemark;

  FailoverActor() {
    Config config = getContext().getSystem().settings().config();
    UniqueAddress self = cluster.selfUniqueAddress();
    TidemarkSettings settings = TidemarkSettings.from(config, self.longUid());
    long session = settings.controller().sessionTimeout().toNanos();
    this.times = new FailoverDurationTracker(session);
    Duration pause = config.getDuration("akka.cluster.failure-detector.acceptable-heartbeat-pause");
    String address = hostPort(self.address());
    this.core =
        new FailoverCore(
            new FailoverCore.Setup(settings.brokerId(), self.longUid(), address, session),
            new SessionLease(),
            new EndedSessions(session),
            new KeepMajorityFallback(
                self.longUid(), address, this::voters, pause.plus(STABLE_MARGIN).toNanos()),
            now());
  }

  /** Not on this thread: Tidemark waits for Akka Cluster, which waits for this actor. */
  @Override
  public void preStart() {
    FatalFailureMonitor.get(getContext().getSystem()).watch(getSelf());
    getContext()
        .getSystem()
        .eventStream()
        .subscribe(getSelf(), ThisActorSystemQuarantinedEvent.class);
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
    FatalFailureMonitor.get(getContext().getSystem()).failed("fail-over of entities", cause);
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
    // Akka keeps the result of the first call, which must not be an entity's: see
    // InheritedDispatcher.
    SystemMaterializer.get(getContext().getSystem()).materializer().executionContext();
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
    getTimers().startTimerWithFixedDelay("tick", new Tick(), TICK);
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
    List<OtherMember> others = others();
    boolean up = cluster.selfMember().status() == MemberStatus.up();
    perform(core.timePassed(new ClusterMembershipView(up, others, observations()), now()));
    gate.openUntil(origin + Math.max(-1, core.leaseEndsAt()));
    gate.othersAreReady(core.ready(others));
    times.takeComplete().forEach(it -> FailoverReporter.report(it, tidemark.failovers()));
  }

  private List<String> voters() {
    return tidemark.voterAddresses();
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
        others().stream().anyMatch(member -> member.uid() == event.remoteAddress().uid());
    if (byMember) {
      perform(core.quarantined());
    }
  }

  private List<OtherMember> others() {
    CurrentClusterState state = cluster.state();
    Set<Member> unreachable = state.getUnreachable();
    List<OtherMember> others = new ArrayList<>();
    for (Member member : state.getMembers()) {
      if (!member.uniqueAddress().equals(cluster.selfUniqueAddress())) {
        others.add(
            new OtherMember(
                hostPort(member.address()),
                member.uniqueAddress().longUid(),
                !unreachable.contains(member) && member.status() != MemberStatus.down(),
                member.status() == MemberStatus.up(),
                member.upNumber() < cluster.selfMember().upNumber()));
      }
    }
    return others;
  }

  private Set<ClusterMembershipView.Observation> observations() {
    Set<ClusterMembershipView.Observation> unreachable = new HashSet<>();
    for (Reachability.Record it :
        CollectionConverters.asJava(cluster.readView().reachability().records())) {
      if (!it.status().equals(Reachability.Reachable$.MODULE$)) {
        unreachable.add(
            new ClusterMembershipView.Observation(it.observer().longUid(), it.subject().longUid()));
      }
    }
    return unreachable;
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
