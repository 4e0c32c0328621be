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
import io.tidemark.cluster.internal.NodeAddresses;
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
 * <p>A request that passes this check must also pass {@link DowningCompatibility}, and then waits
 * until all running members can reach the joining node ({@link JoinAdmission}).
 */
public final class JoinGuardMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedMailbox.MessageQueue> {
  private static final Set<String> JOIN_MESSAGE_CLASSES =
      Set.of(
          "akka.cluster.InternalClusterAction$InitJoin", "akka.cluster.InternalClusterAction$Join");
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);
  private static final String REJECTED = "rejected";
  private static final int MAX_PENDING_CHECKS = 1_000;

  /**
   * If the application has not started its Tidemark node after this time, it is probably waiting to
   * join the cluster first, so the identity check must not wait for that node.
   */
  private static final long NODE_START_TIMEOUT_NANOS = SECONDS.toNanos(10);

  /**
   * Wraps a join request that has passed the checks, so that the mailbox does not hold it back
   * again.
   */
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
        if (message instanceof Identify it && it.messageId() instanceof byte[] memberIdentity) {
          guard.handleIdentityRequest(memberIdentity, envelope.sender());
        } else if (message instanceof Identify it && JoinAdmission.isReachabilityRequest(it)) {
          guard.admission.handleReachabilityRequest(it, envelope.sender());
        } else if (message instanceof Identify it
            && DowningCompatibility.fromRequest(it).isPresent()) {
          guard.handleDowningRequest(it, envelope.sender());
        } else if (JOIN_MESSAGE_CLASSES.contains(message.getClass().getName())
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
    private final Semaphore checkPermits = new Semaphore(MAX_PENDING_CHECKS);
    private final long startedAtNanos = System.nanoTime();
    private final ActorSystem system;
    private final JoinAdmission admission;
    private final DowningCompatibility downing;

    Guard(ActorSystem system) {
      this.system = system;
      this.admission = new JoinAdmission(system);
      this.downing = DowningCompatibility.of(system.settings().config());
    }

    /**
     * Delivers the join request after the identity check. Dropping it is safe, because Akka
     * retries.
     */
    void deliverAfterIdentityCheck(ActorRef daemon, Envelope join) {
      String joinerPath = daemon.path().toStringWithAddress(join.sender().path().address());
      withIdentityCheck(
          identityCheck -> {
            var admitted =
                identityCheck.isEmpty()
                    ? CompletableFuture.completedFuture(true)
                    : exchangeIdentities(joinerPath, identityCheck.get());
            return admitted.thenCompose(
                isAccepted ->
                    isAccepted
                        ? deliver(daemon, join, joinerPath)
                        : CompletableFuture.completedFuture(null));
          });
    }

    /**
     * Passes a request that has passed the identity check to Akka's cluster daemon. A {@code Join}
     * first waits until all running members can reach the joining node.
     */
    private CompletionStage<Void> deliver(ActorRef daemon, Envelope join, String joinerPath) {
      Runnable deliver = () -> daemon.tell(new Admitted(join), join.sender());
      if (join.message() instanceof InternalClusterAction.Join request) {
        return ForeignStages.detachInline(
                Patterns.ask(
                    system.actorSelection(joinerPath), downing.toRequest(), RESPONSE_TIMEOUT))
            .thenCompose(
                response ->
                    REJECTED.equals(response)
                        ? CompletableFuture.completedFuture(null)
                        : admission.admit(request.node(), joinerPath, deliver));
      }
      // InitJoin must not wait, because a first seed node without a response forms its own cluster.
      deliver.run();
      return CompletableFuture.completedFuture(null);
    }

    /**
     * Sends this node's identity to the joining node, and completes with whether both accept each
     * other. A node without Tidemark is always accepted.
     */
    private CompletionStage<Boolean> exchangeIdentities(
        String joinerPath, ClusterIdentityCheck identityCheck) {
      return ForeignStages.detachInline(
              Patterns.ask(
                  system.actorSelection(joinerPath),
                  new Identify(identityCheck.self().encode()),
                  RESPONSE_TIMEOUT))
          .thenApply(
              reply ->
                  reply instanceof byte[] peerIdentity
                      ? accepts(identityCheck, peerIdentity, false)
                      : reply instanceof ActorIdentity);
    }

    /**
     * Responds to a member's identity request with this node's identity, or with a rejection if
     * this node does not accept the member's identity.
     */
    void handleIdentityRequest(byte[] memberIdentity, ActorRef replyTo) {
      withIdentityCheck(
          identityCheck -> {
            Object response =
                identityCheck
                    .<Object>map(
                        it -> accepts(it, memberIdentity, true) ? it.self().encode() : REJECTED)
                    .orElseGet(NodeIdentity.UNKNOWN::encode);
            replyTo.tell(response, ActorRef.noSender());
            return CompletableFuture.completedFuture(null);
          });
    }

    void handleDowningRequest(Identify request, ActorRef replyTo) {
      Optional<String> conflict =
          DowningCompatibility.fromRequest(request).flatMap(downing::findConflictWith);
      conflict.ifPresent(reason -> log.warn(() -> reason));
      replyTo.tell(conflict.isPresent() ? REJECTED : "", ActorRef.noSender());
    }

    /**
     * Returns whether this node accepts a peer's encoded identity, and logs a warning if the
     * rejection is permanent.
     */
    private boolean accepts(
        ClusterIdentityCheck identityCheck, byte[] peerIdentity, boolean hasContactedFirst) {
      var rejection =
          identityCheck.check(
              NodeIdentity.decode(ByteBuffer.wrap(peerIdentity)), hasContactedFirst);
      rejection
          .filter(IdentityCheck.Rejection::isPermanent)
          .ifPresent(
              permanent ->
                  log.warn(
                      () ->
                          "This node forms no Akka cluster with another one: "
                              + permanent.reason()));
      return rejection.isEmpty();
    }

    /**
     * Passes this node's identity check to the function on a blocking dispatcher, because the
     * identity may be read from disk. The work is dropped if too many checks are pending.
     */
    private void withIdentityCheck(
        Function<Optional<ClusterIdentityCheck>, CompletionStage<Void>> work) {
      if (checkPermits.tryAcquire()) {
        CompletableFuture.supplyAsync(
                this::loadIdentityCheck,
                system.dispatchers().lookup("tidemark.blocking-dispatcher"))
            .thenCompose(work)
            .whenComplete((done, failure) -> checkPermits.release());
      }
    }

    /**
     * Returns the running node's identity check. If the node has not started, it builds one from
     * the settings and the storage directory, or returns nothing if they cannot be read.
     */
    private Optional<ClusterIdentityCheck> loadIdentityCheck() {
      var typed = Adapter.toTyped(system);
      boolean startsAfterJoin = System.nanoTime() - startedAtNanos > NODE_START_TIMEOUT_NANOS;
      return ActorSystemIdentity.get(typed)
          .nodeCheck()
          .map(ClusterIdentityCheck.class::cast)
          .or(
              () ->
                  StartupIdentity.read(
                      system.settings().config(),
                      NodeAddresses.hostPort(typed.address()),
                      startsAfterJoin));
    }
  }
}
