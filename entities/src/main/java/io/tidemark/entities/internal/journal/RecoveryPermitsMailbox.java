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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;
import scala.Option;

/**
 * The mailbox of Akka's permits to recover. Entities that wait for one unavailable partition would
 * take them all. So it passes the requests to an actor that does not count those. A higher {@code
 * max-concurrent-recoveries} would instead remove the protection of each journal.
 */
public final class RecoveryPermitsMailbox
    implements MailboxType, ProducesMessageQueue<UnboundedMailbox.MessageQueue> {
  /** They all recover at once when their partition returns. */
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

  /** Made by Akka, of the mailbox's settings. */
  public RecoveryPermitsMailbox(ActorSystem.Settings settings, Config config) {}

  /**
   * @param recoveries how many recoveries do not count at the moment
   */
  static void exempt(ClassicActorSystemProvider system, IntSupplier recoveries) {
    Id.INSTANCE.get(system).permits().tell(new Exempt(recoveries), ActorRef.noSender());
  }

  /** An actor without a permit, such as a migration's, gets one that never ends. */
  static RecoveryAttempt recoveryOf(ClassicActorSystemProvider system, ActorRef actor) {
    return Id.INSTANCE.get(system).granted().getOrDefault(actor, new RecoveryAttempt(actor));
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
    private final int max;
    private final List<IntSupplier> exempt = new ArrayList<>();
    private final Set<ActorRef> waiting = new LinkedHashSet<>();
    private final Map<ActorRef, RecoveryAttempt> granted;

    Permits(int max, Map<ActorRef, RecoveryAttempt> granted) {
      this.granted = granted;
      this.max = max;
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
          .match(Exempt.class, it -> exempt.add(it.recoveries()))
          .match(Check.class, it -> grant())
          .build();
    }

    private void request(ActorRef actor) {
      revoke(actor);
      waiting.add(getContext().watch(actor));
      grant();
    }

    private void release(ActorRef actor) {
      revoke(getContext().unwatch(actor));
      waiting.remove(actor);
      grant();
    }

    /** So all messages of a replay reach the actor before its next permit does. */
    private void revoke(ActorRef actor) {
      Optional.ofNullable(granted.remove(actor)).ifPresent(RecoveryAttempt::end);
    }

    private void grant() {
      while (!waiting.isEmpty() && (granted.size() < max || granted.size() - exempted() < max)) {
        ActorRef next = waiting.iterator().next();
        waiting.remove(next);
        granted.put(next, new RecoveryAttempt(next));
        next.tell(RecoveryPermitter.RecoveryPermitGranted$.MODULE$, self());
      }
      if (!waiting.isEmpty() && !timers().isTimerActive(CHECK)) {
        timers().startSingleTimer(CHECK, new Check(), CHECK);
      }
    }

    private int exempted() {
      return Math.min(MAX_EXEMPT, exempt.stream().mapToInt(IntSupplier::getAsInt).sum());
    }
  }
}
