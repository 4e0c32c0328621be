package io.tidemark.bench.accounts;

import akka.actor.ActorRef;
import akka.actor.Props;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.pattern.Patterns;
import akka.persistence.AbstractPersistentActor;
import akka.stream.javadsl.Sink;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.ReplicatedJournal;
import java.util.HashSet;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A persistent actor that counts deposits in Tidemark's replicated journal. Failover tests use it
 * to detect lost events, and entities that run on two nodes at once.
 *
 * <p>Messages are strings. For example, {@code account-7 12} is the twelfth deposit into account 7,
 * and has no effect if it is sent again. The reply repeats the command, and adds what {@link
 * AccountLoad} needs for its checks: the balance, the node, the current time, the time of this
 * actor's first deposit command, and the number of failed writes and recoveries on the node.
 */
final class AccountEntity extends AbstractPersistentActor {
  /** Asks how many events the journal has for this account, and how many of them are distinct. */
  static final String AUDIT = "audit";

  /** Purges the events, so that a check can show that it notices a loss. */
  static final String FORGET = "forget";

  /**
   * The stop message for shard handoff. Unlike a {@code PoisonPill}, it waits for the write in
   * flight. That write could otherwise arrive after the entity has recovered on another node, where
   * the first write would then be rejected.
   */
  static final String STOP = "stop";

  private final String id = getSelf().path().name();
  private final String owner;
  private final AtomicLong failures;
  private long balance;
  private long incarnation;

  private AccountEntity(String owner, AtomicLong failures) {
    this.owner = owner;
    this.failures = failures;
  }

  static Props props(String owner) {
    AtomicLong failures = new AtomicLong();
    return Props.create(AccountEntity.class, () -> new AccountEntity(owner, failures));
  }

  @Override
  public String persistenceId() {
    return "Account|" + id;
  }

  @Override
  public Receive createReceiveRecover() {
    return receiveBuilder().match(Long.class, deposit -> balance++).matchAny(other -> {}).build();
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder()
        .matchEquals(STOP, it -> getContext().stop(getSelf()))
        .matchEquals(id + " " + AUDIT, this::audit)
        .matchEquals(
            id + " " + FORGET, it -> ReplicatedJournal.get(system()).purge(persistenceId()))
        .match(String.class, this::deposit)
        .build();
  }

  private void deposit(String command) {
    long number = Long.parseLong(command.substring(command.indexOf(' ') + 1));
    incarnation = incarnation == 0 ? System.nanoTime() : incarnation;
    if (number == balance + 1) {
      persist(number, stored -> respond(command, ++balance));
    } else {
      respond(command, balance);
    }
  }

  private void respond(String command, long now) {
    String response = command + " " + now + " " + owner + " " + System.nanoTime();
    getSender().tell(response + " " + incarnation + " " + failures.get(), ActorRef.noSender());
  }

  private void audit(String command) {
    CompletionStage<String> response =
        JournalQueries.get(system())
            .currentEventsByPersistenceId(persistenceId(), 1, Long.MAX_VALUE)
            .map(it -> it.event())
            .runWith(Sink.seq(), system())
            .thenApply(all -> command + " " + all.size() + " " + new HashSet<>(all).size());
    Patterns.pipe(response, getContext().getDispatcher()).to(getSender());
  }

  private ActorSystem<?> system() {
    return Adapter.toTyped(getContext().getSystem());
  }

  @Override
  public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
    failures.incrementAndGet();
    super.onPersistFailure(cause, event, sequenceNr);
  }

  @Override
  public void onRecoveryFailure(Throwable cause, scala.Option<Object> event) {
    failures.incrementAndGet();
    super.onRecoveryFailure(cause, event);
  }
}
