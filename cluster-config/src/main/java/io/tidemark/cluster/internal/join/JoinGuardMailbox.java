package io.tidemark.cluster.internal.join;

import static java.util.concurrent.TimeUnit.SECONDS;
import akka.actor.ActorIdentity;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Identify;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.InternalClusterAction;
import akka.dispatch.Envelope;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.UnboundedMailbox;
import akka.pattern.Patterns;
import com.typesafe.config.Config;
import io.tidemark.cluster.internal.replica.BrokerShardAllocationStrategy;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.quorum.ClusterIdentityCheck;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ActorSystemIdentity;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import scala.Option;

/**
 * Prevents nodes of different Tidemark clusters, such as production and staging, from joining the
 * same Akka cluster.
 *
 * <p>Akka's own join check compares only configuration. This class therefore replaces the mailbox
 * of Akka's cluster daemon, and delays each join request until both nodes have accepted each
 * other's {@link NodeIdentity}, which includes the Tidemark cluster ID. That covers seed nodes,
 * Cluster Bootstrap and Tidemark's own automatic joining alike. The identity is requested with an
 * {@link Identify} message, so that members without Tidemark can respond and join too.
 *
 * <p>A request that passes this check then waits until all running members can reach the joining
 * node ({@link JoinAdmission}).
 */
public final class JoinGuardMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedMailbox.MessageQueue> {
  private static final Set<String> JOINS =
      Set.of(
          "akka.cluster.InternalClusterAction$InitJoin", "akka.cluster.InternalClusterAction$Join");
  private static final Duration ANSWER = Duration.ofSeconds(10);
  private static final int MAX_HELD = 1_000;

  /**
   * If the application has not started its Tidemark node after this time, it is probably waiting to
   * join the cluster first, so the identity check must not wait for that node.
   */
  private static final long LATE_NANOS = SECONDS.toNanos(10);

  /** Wraps a join request that has passed the checks, so that the mailbox does not hold it back again. */
  private record Admitted(Envelope join) implements akka.actor.NoSerializationVerificationNeeded {}

  /** Akka calls this constructor by reflection. */
  public JoinGuardMailbox(ActorSystem.Settings settings, Config config) {}

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    Guard guard = new Guard(system.get());
    return new UnboundedMailbox.MessageQueue() {
      @Override
      public void enqueue(ActorRef daemon, Envelope envelope) {
        Object message = envelope.message();
        if (message instanceof Identify it && it.messageId() instanceof byte[] member) {
          guard.answer(member, envelope.sender());
        } else if (message instanceof Identify it && JoinAdmission.isQuestion(it)) {
          guard.admission.answer(it, envelope.sender());
        } else if (JOINS.contains(message.getClass().getName())
            && envelope.sender().path().address().hasGlobalScope()) {
          guard.deliverAfterIdentityCheck(daemon, envelope);
        } else {
          super.enqueue(daemon, message instanceof Admitted it ? it.join() : envelope);
        }
      }
    };
  }

  private static final class Guard {
    private final RateLimitedLogger log =
        new RateLimitedLogger(EscapingLogger.of(JoinGuardMailbox.class));
    private final Semaphore room = new Semaphore(MAX_HELD);
    private final long startedAt = System.nanoTime();
    private final ActorSystem system;
    private final JoinAdmission admission;

    Guard(ActorSystem system) {
      this.system = system;
      this.admission = new JoinAdmission(system);
    }

    /**
     * Delivers the join request after the identity check. Dropping it is safe, because Akka
     * retries.
     */
    void deliverAfterIdentityCheck(ActorRef daemon, Envelope join) {
      String joiner = daemon.path().toStringWithAddress(join.sender().path().address());
      withOwnCheck(
          own -> {
            var admitted =
                own.isEmpty() ? CompletableFuture.completedFuture(true) : ask(joiner, own.get());
            return admitted.thenCompose(
                yes ->
                    yes ? deliver(daemon, join, joiner) : CompletableFuture.completedFuture(null));
          });
    }

    /** Passes a request that has passed the identity check to Akka's cluster daemon. A {@code Join} first waits until all running members can reach the joining node. */
    private CompletionStage<Void> deliver(ActorRef daemon, Envelope join, String joiner) {
      Runnable deliver = () -> daemon.tell(new Admitted(join), join.sender());
      if (join.message() instanceof InternalClusterAction.Join request) {
        return admission.admit(request.node(), joiner, deliver);
      }
      // InitJoin must not wait, because a first seed node without a response forms its own cluster.
      deliver.run();
      return CompletableFuture.completedFuture(null);
    }

    /** Sends this node's identity to the joining node, and completes with whether both accept each other. A node without Tidemark is always accepted. */
    private CompletionStage<Boolean> ask(String joiner, ClusterIdentityCheck own) {
      return ForeignStages.detachInline(
              Patterns.ask(
                  system.actorSelection(joiner), new Identify(own.self().encode()), ANSWER))
          .thenApply(
              reply ->
                  reply instanceof byte[] peer
                      ? accepts(own, peer, false)
                      : reply instanceof ActorIdentity);
    }

    /** Responds to a member's identity request with this node's identity, or with a rejection if this node does not accept the member's identity. */
    void answer(byte[] member, ActorRef replyTo) {
      withOwnCheck(
          own -> {
            Object answer =
                own.<Object>map(it -> accepts(it, member, true) ? it.self().encode() : "rejected")
                    .orElseGet(NodeIdentity.UNKNOWN::encode);
            replyTo.tell(answer, ActorRef.noSender());
            return CompletableFuture.completedFuture(null);
          });
    }

    /** Returns whether this node accepts a peer's encoded identity, and logs a warning if the rejection is permanent. */
    private boolean accepts(ClusterIdentityCheck own, byte[] peer, boolean wasAsked) {
      var rejection = own.check(NodeIdentity.decode(ByteBuffer.wrap(peer)), wasAsked);
      rejection
          .filter(IdentityCheck.Rejection::lasts)
          .ifPresent(
              lasting ->
                  log.warn(
                      () ->
                          "This node forms no Akka cluster with another one: " + lasting.reason()));
      return rejection.isEmpty();
    }

    /**
     * Passes this node's identity check to the function on a blocking dispatcher, because the
     * identity may be read from disk. The work is dropped if too many checks are pending.
     */
    private void withOwnCheck(
        Function<Optional<ClusterIdentityCheck>, CompletionStage<Void>> work) {
      if (room.tryAcquire()) {
        CompletableFuture.supplyAsync(
                this::ownCheck, system.dispatchers().lookup("tidemark.blocking-dispatcher"))
            .thenCompose(work)
            .whenComplete((done, failure) -> room.release());
      }
    }

    /** Returns the running node's identity check. If the node has not started, it builds one from the settings and the storage directory, or returns nothing if they cannot be read. */
    private Optional<ClusterIdentityCheck> ownCheck() {
      var typed = Adapter.toTyped(system);
      boolean isLate = System.nanoTime() - startedAt > LATE_NANOS;
      return ActorSystemIdentity.get(typed)
          .ofNode()
          .map(ClusterIdentityCheck.class::cast)
          .or(
              () ->
                  StartupIdentity.read(
                      system.settings().config(),
                      BrokerShardAllocationStrategy.hostPort(typed.address()),
                      isLate));
    }
  }
}
