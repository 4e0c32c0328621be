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

  private static final Duration CHECK = Duration.ofMillis(50);

  private record Exempt(IntSupplier recoveries) implements NoSerializationVerificationNeeded {}

  private record Check() {}

  private record Running(ActorRef permits, Map<ActorRef, RecoveryAttempt> granted)
      implements Extension {}

  private static final class Id extends AbstractExtensionId<Running> {
    private static final Id INSTANCE = new Id();

    @Override
    public Running createExtension(ExtendedActorSystem system) {
      int max = system.settings().config().getInt("akka.persistence.max-concurrent-recoveries");
      Map<ActorRef, RecoveryAttempt> granted = new ConcurrentHashMap<>();
      return new Running(
          system.systemActorOf(
              Props.create(Permits.class, () -> new Permits(max, granted)),
              "tidemark-entity-permits"),
          granted);
    }
  }

  /** Creates the mailbox type. Akka calls this constructor through reflection. */
  public RecoveryPermitsMailbox(ActorSystem.Settings settings, Config config) {}

  /**
   * Exempts a journal's stalled recoveries from the concurrency limit.
   *
   * @param recoveries returns how many recoveries are waiting for unavailable partitions
   */
  static void exempt(ClassicActorSystemProvider system, IntSupplier recoveries) {
    Id.INSTANCE.get(system).permits().tell(new Exempt(recoveries), ActorRef.noSender());
  }

  /**
   * Returns the actor's current recovery. An actor without a permit, such as a journal migration's
   * reader, gets an attempt that never ends.
   */
  static RecoveryAttempt recoveryOf(ClassicActorSystemProvider system, ActorRef actor) {
    return Id.INSTANCE.get(system).granted().getOrDefault(actor, new RecoveryAttempt(actor, null));
  }

  @Override
  public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
    return new UnboundedMailbox.MessageQueue() {
      @Override
      public void enqueue(ActorRef receiver, Envelope envelope) {
        if (envelope.message() instanceof RecoveryPermitter.Request) {
          Id.INSTANCE.get(system.get()).permits().tell(envelope.message(), envelope.sender());
        } else {
          super.enqueue(receiver, envelope);
        }
      }
    };
  }

  private static final class Permits extends AbstractActorWithTimers {
    private final RecoveryPermits<ActorRef> permits;
    private final List<IntSupplier> exempt = new ArrayList<>();
    private final Map<ActorRef, CompletableFuture<Void>> reclaiming = new HashMap<>();
    private final Map<ActorRef, RecoveryAttempt> granted;

    Permits(int max, Map<ActorRef, RecoveryAttempt> granted) {
      this.granted = granted;
      this.permits = new RecoveryPermits<>(max, this::exempted);
    }

    @Override
    public void preStart() {
      FatalFailureMonitor.get(context().system()).watch(self());
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(RecoveryPermitter.RequestRecoveryPermit$.class, it -> request(sender()))
          .match(RecoveryPermitter.ReturnRecoveryPermit$.class, it -> release(sender()))
          .match(Terminated.class, it -> release(it.actor()))
          .match(RecoveryAttempt.Lend.class, this::lend)
          .match(RecoveryAttempt.Reclaim.class, this::reclaim)
          .match(Exempt.class, it -> exempt.add(it.recoveries()))
          .match(Check.class, it -> grant())
          .build();
    }

    private void request(ActorRef actor) {
      revoke(actor);
      permits.request(getContext().watch(actor));
      grant();
    }

    private void release(ActorRef actor) {
      revoke(getContext().unwatch(actor));
      grant();
    }

    private void lend(RecoveryAttempt.Lend request) {
      if (!request.attempt().hasEnded()) {
        permits.lend(request.attempt().actor());
        grant();
      }
    }

    private void reclaim(RecoveryAttempt.Reclaim request) {
      ActorRef actor = request.attempt().actor();
      if (!request.attempt().hasEnded() && permits.reclaim(actor, System.nanoTime())) {
        reclaiming.put(actor, request.granted());
        grant();
      } else {
        request.granted().complete(null);
      }
    }

    /** Ends the actor's recovery, so that no replayed event can arrive after its next permit. */
    private void revoke(ActorRef actor) {
      Optional.ofNullable(granted.remove(actor)).ifPresent(RecoveryAttempt::end);
      permits.release(actor, System.nanoTime());
      // Unblock an operation that is waiting to get its permit back, or the entity's later
      // operations would stay queued behind it forever.
      Optional.ofNullable(reclaiming.remove(actor)).ifPresent(it -> it.complete(null));
    }

    /** Assigns the free permits, and starts or resumes the recoveries that have received one. */
    private void grant() {
      for (ActorRef next : permits.grant(System.nanoTime())) {
        CompletableFuture<Void> reclaimed = reclaiming.remove(next);
        if (reclaimed != null) {
          reclaimed.complete(null);
        } else {
          granted.put(next, new RecoveryAttempt(next, permits.isContended() ? self() : null));
          next.tell(RecoveryPermitter.RecoveryPermitGranted$.MODULE$, self());
        }
      }
      // A permit can become available without any message, for example when a recovery stalls.
if (permits.isContended() && !timers().isTimerActive(CHECK)) {
        timers().startSingleTimer(CHECK, new Check(), CHECK);
      }
    }

    private int exempted() {
      return Math.min(MAX_EXEMPT, exempt.stream().mapToInt(IntSupplier::getAsInt).sum());
    }
  }
}
