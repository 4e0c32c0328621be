package io.tidemark.entities.internal.journal;

import akka.actor.AbstractActorWithTimers;
import akka.actor.AbstractExtensionId;
import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.NoSerializationVerificationNeeded;
import akka.actor.Props;
import akka.actor.Terminated;
import akka.dispatch.Envelope;
import akka.dispatch.MailboxType;
import akka.dispatch.MessageQueue;
import akka.dispatch.ProducesMessageQueue;
import akka.dispatch.UnboundedMailbox;
import akka.persistence.RecoveryPermitter;
import com.typesafe.config.Config;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;
import scala.Option;

/**
 * Replaces Akka's {@code RecoveryPermitter}, the actor that enforces {@code
 * max-concurrent-recoveries}. As that actor's mailbox, it redirects all requests to Tidemark's own
 * actor, which lets another entity use a recovery's permit while that recovery waits for a
 * partition leader (see {@link RecoveryPermits}).
 *
 * <p>With Akka's permitter, entities that are only waiting for a partition leader could hold all
 * permits and keep every other entity from recovering. Raising the setting instead would remove the
 * limit on concurrent replays, also for the application's other journals.
 */
public final class RecoveryPermitsMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedMailbox.MessageQueue> {
  /**
   * The maximum number of stalled recoveries that are exempt from the concurrency limit. It is
   * bounded because they all resume at once when their partition becomes available.
   */
  private static final int MAX_EXEMPT = 5_000;

  private static final Duration RECHECK_INTERVAL = Duration.ofMillis(50);

  private record ExemptStalledRecoveries(IntSupplier stalledCount)
      implements NoSerializationVerificationNeeded {}

  private record RecheckPermits() {}

  private record PermitsExtension(
      ActorRef permitsActor, Map<ActorRef, RecoveryAttempt> activeRecoveries)
      implements Extension {}

  private static final AbstractExtensionId<PermitsExtension> ID =
      ExtensionIds.classic(RecoveryPermitsMailbox::createExtension);

  private static PermitsExtension createExtension(ExtendedActorSystem system) {
    int maxPermits =
        system.settings().config().getInt("akka.persistence.max-concurrent-recoveries");
    Map<ActorRef, RecoveryAttempt> activeRecoveries = new ConcurrentHashMap<>();
    return new PermitsExtension(
        system.systemActorOf(
            Props.create(PermitsActor.class, () -> new PermitsActor(maxPermits, activeRecoveries)),
            "tidemark-entity-permits"),
        activeRecoveries);
  }

  /** Creates the mailbox type. Akka calls this constructor through reflection. */
  public RecoveryPermitsMailbox(ActorSystem.Settings settings, Config config) {}

  /**
   * Exempts a journal's stalled recoveries from the concurrency limit.
   *
   * @param stalledCount returns how many recoveries are waiting for unavailable partitions
   */
  static void exemptStalledRecoveries(ClassicActorSystemProvider system, IntSupplier stalledCount) {
    ID.get(system)
        .permitsActor()
        .tell(new ExemptStalledRecoveries(stalledCount), ActorRef.noSender());
  }

  /**
   * Returns the actor's current recovery. An actor without a permit gets an attempt that never
   * ends.
   */
  static RecoveryAttempt recoveryOf(ClassicActorSystemProvider system, ActorRef actor) {
    return ID.get(system).activeRecoveries().getOrDefault(actor, new RecoveryAttempt(actor, null));
  }

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    return new UnboundedMailbox.MessageQueue() {
      @Override
      public void enqueue(ActorRef receiver, Envelope envelope) {
        if (envelope.message() instanceof RecoveryPermitter.Request) {
          ID.get(system.get()).permitsActor().tell(envelope.message(), envelope.sender());
        } else {
          super.enqueue(receiver, envelope);
        }
      }
    };
  }

  private static final class PermitsActor extends AbstractActorWithTimers {
    private final RecoveryPermits<ActorRef> permits;
    private final List<IntSupplier> stalledCounts = new ArrayList<>();
    private final Map<ActorRef, CompletableFuture<Void>> reclaiming = new HashMap<>();
    private final Map<ActorRef, RecoveryAttempt> activeRecoveries;

    PermitsActor(int maxPermits, Map<ActorRef, RecoveryAttempt> activeRecoveries) {
      this.activeRecoveries = activeRecoveries;
      this.permits = new RecoveryPermits<>(maxPermits, this::countExemptRecoveries);
    }

    @Override
    public void preStart() {
      FatalFailureMonitor.get(context().system()).watch(self());
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(RecoveryPermitter.RequestRecoveryPermit$.class, it -> onRequestPermit(sender()))
          .match(RecoveryPermitter.ReturnRecoveryPermit$.class, it -> releasePermit(sender()))
          .match(Terminated.class, it -> releasePermit(it.actor()))
          .match(RecoveryAttempt.LendPermit.class, this::onLendPermit)
          .match(RecoveryAttempt.ReclaimPermit.class, this::onReclaimPermit)
          .match(ExemptStalledRecoveries.class, it -> stalledCounts.add(it.stalledCount()))
          .match(RecheckPermits.class, it -> grantPermits())
          .build();
    }

    private void onRequestPermit(ActorRef actor) {
      endRecovery(actor);
      permits.request(getContext().watch(actor));
      grantPermits();
    }

    private void releasePermit(ActorRef actor) {
      endRecovery(getContext().unwatch(actor));
      grantPermits();
    }

    private void onLendPermit(RecoveryAttempt.LendPermit request) {
      if (!request.attempt().hasEnded()) {
        permits.lend(request.attempt().actor());
        grantPermits();
      }
    }

    private void onReclaimPermit(RecoveryAttempt.ReclaimPermit request) {
      ActorRef actor = request.attempt().actor();
      if (!request.attempt().hasEnded() && permits.reclaim(actor, System.nanoTime())) {
        reclaiming.put(actor, request.granted());
        grantPermits();
      } else {
        request.granted().complete(null);
      }
    }

    /** Ends the actor's recovery, so that no replayed event can arrive after its next permit. */
    private void endRecovery(ActorRef actor) {
      Optional.ofNullable(activeRecoveries.remove(actor)).ifPresent(RecoveryAttempt::end);
      permits.release(actor, System.nanoTime());
      // Unblock an operation that is waiting to get its permit back, or the entity's later
      // operations would stay queued behind it forever.
      Optional.ofNullable(reclaiming.remove(actor)).ifPresent(it -> it.complete(null));
    }

    /** Assigns the free permits, and starts or resumes the recoveries that have received one. */
    private void grantPermits() {
      for (ActorRef next : permits.grant(System.nanoTime())) {
        CompletableFuture<Void> reclaimed = reclaiming.remove(next);
        if (reclaimed != null) {
          reclaimed.complete(null);
        } else {
          activeRecoveries.put(
              next, new RecoveryAttempt(next, permits.isContended() ? self() : null));
          next.tell(RecoveryPermitter.RecoveryPermitGranted$.MODULE$, self());
        }
      }
      // A permit can become available without any message, for example when a recovery stalls.
      if (permits.isContended() && !timers().isTimerActive(RECHECK_INTERVAL)) {
        timers().startSingleTimer(RECHECK_INTERVAL, new RecheckPermits(), RECHECK_INTERVAL);
      }
    }

    private int countExemptRecoveries() {
      return Math.min(MAX_EXEMPT, stalledCounts.stream().mapToInt(IntSupplier::getAsInt).sum());
    }
  }
}
