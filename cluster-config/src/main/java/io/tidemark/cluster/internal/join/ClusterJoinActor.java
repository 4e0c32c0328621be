package io.tidemark.cluster.internal.join;

import akka.actor.Address;
import akka.actor.AddressFromURIString;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.TimerScheduler;
import akka.cluster.Member;
import akka.cluster.MemberStatus;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Join;
import io.tidemark.cluster.internal.join.ClusterJoinCore.Decision;
import io.tidemark.cluster.internal.join.ClusterJoinCore.JoinState;
import io.tidemark.cluster.internal.replica.BrokerShardAllocationStrategy;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ControlMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Makes this node join the Akka cluster that the active controller belongs to, without the need for
 * seed nodes. It periodically asks other nodes about their membership, and carries out the
 * decisions of {@link ClusterJoinCore} on whether to join a cluster or form a new one.
 */
public final class ClusterJoinActor extends AbstractBehavior<ClusterJoinActor.Command> {
  public static final String NAME = "tidemark-join";

  private static final Duration TICK = Duration.ofMillis(200);

  /**
   * The polling interval after joining, when the node only checks that it is still in the same
   * cluster as the active controller.
   */
  private static final Duration MEMBERS_TICK = Duration.ofNanos(ClusterJoinCore.FRESH_NANOS / 2);

  sealed interface Command {}

  /** Asks another node which cluster it has joined, if any. */
  @ControlMessage.Name("join-ask")
  record Ask(ActorRef<Answer> replyTo) implements Command, ControlMessage {}

  /**
   * @param address {@code host:port} of the node that answers
   * @param oldest the oldest member of its cluster, null for none
   */
  @ControlMessage.Name("join-answer")
  record Answer(String address, boolean joined, String oldest) implements Command, ControlMessage {}

  private record Tick() implements Command {}

  /**
   * The state of this node.
   *
   * @param voters addresses of the quorum's voters
   * @param brokers addresses of the brokers that are not fenced
   * @param leader the address of the quorum's leader, null while it is not known
   * @param registered whether the quorum has accepted this node's broker
   * @param restartNode runs when this node and the quorum's leader are in different Akka clusters
   */
  public record Node(
      Supplier<List<String>> voters,
      Supplier<List<String>> brokers,
      Supplier<String> leader,
      BooleanSupplier registered,
      Runnable restartNode) {}

  private final TimerScheduler<Command> timers;
  private final Node node;
  private final Cluster cluster;
  private final String self;
  private final ClusterJoinCore core;
  private final long origin = System.nanoTime();

  private ClusterJoinActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Node node) {
    super(context);
    context.setLoggerName(ClusterJoinActor.class);
    this.timers = timers;
    this.node = node;
    this.cluster = Cluster.get(context.getSystem());
    this.self = BrokerShardAllocationStrategy.hostPort(cluster.selfMember().address());
    this.core = new ClusterJoinCore(self, node.voters().get());
  }

  public static Behavior<Command> create(Node node) {
    return Behaviors.setup(
        context ->
            Behaviors.withTimers(
                timers -> {
                  context.getSelf().tell(new Tick());
                  return new ClusterJoinActor(context, timers, node);
                }));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Tick.class, this::onTick)
        .onMessage(Ask.class, this::onAsk)
        .onMessage(Answer.class, this::onAnswer)
        .build();
  }

  private Behavior<Command> onAsk(Ask ask) {
    ask.replyTo().tell(new Answer(self, isJoined(), oldest()));
    return this;
  }

  private Behavior<Command> onAnswer(Answer answer) {
    core.answered(answer.address(), answer.joined(), answer.oldest(), now());
    return this;
  }

  private Behavior<Command> onTick(Tick tick) {
    JoinState joinState =
        new JoinState(node.leader().get(), node.registered().getAsBoolean(), isJoined(), oldest());
    core.nodesChanged(node.voters().get(), node.brokers().get());
    Decision decision = core.decide(joinState, now());
    if (decision instanceof Decision.Form) {
      EscapingLogger.of(getContext().getLog()).debug("{} forms the Akka cluster", self);
      join(self);
    } else if (decision instanceof Decision.Join other) {
      join(other.address());
    } else if (decision instanceof Decision.RestartNode) {
      EscapingLogger.of(getContext().getLog())
          .warn(
              "{} is in another Akka cluster than the controller, and restarts its actor system",
              self);
      FatalFailureMonitor failureMonitor = FatalFailureMonitor.get(getContext().getSystem());
      CompletableFuture.runAsync(
              node.restartNode(), ApplicationDispatcher.pool(getContext().getSystem()))
          .exceptionally(
              failure -> {
                failureMonitor.failed("restart of the node", failure);
                return null;
              });
      return Behaviors.stopped();
    }
    core.toAsk(joinState).forEach(this::ask);
    timers.startSingleTimer(tick, joinState.joined() ? MEMBERS_TICK : TICK);
    return this;
  }

  private void ask(String address) {
    String path = addressAt(address) + "/system/" + NAME;
    // Use a selection, because a ref that is first used before the remote actor has started may
    // never reach it.
    Adapter.toClassic(getContext().getSystem())
        .actorSelection(path)
        .tell(new Ask(getContext().getSelf().narrow()), akka.actor.ActorRef.noSender());
  }

  private boolean isJoined() {
    MemberStatus status = cluster.selfMember().status();
    return !status.equals(MemberStatus.removed()) && !status.equals(MemberStatus.down());
  }

  private String oldest() {
    Member oldest = null;
    for (Member member : cluster.state().getMembers()) {
      if (member.status().equals(MemberStatus.up())
          && (oldest == null || member.isOlderThan(oldest))) {
        oldest = member;
      }
    }
    return oldest == null ? null : oldest.uniqueAddress().toString();
  }

  private void join(String address) {
    cluster.manager().tell(Join.create(addressAt(address)));
  }

  private Address addressAt(String hostAndPort) {
    Address own = getContext().getSystem().address();
    return AddressFromURIString.parse(own.protocol() + "://" + own.system() + "@" + hostAndPort);
  }

  private long now() {
    return System.nanoTime() - origin;
  }
}
