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
 * An entity that counts, on the replicated journal. The command {@code account-7 12} is the twelfth
 * deposit; sent again it changes nothing. The answer names the balance, the node, the time, the
 * time of the actor's first message, and how many writes and recoveries have failed on that node.
 */
final class AccountEntity extends AbstractPersistentActor {
  /** Answered from the journal, with the numbers of its events and of its different events. */
  static final String AUDIT = "audit";

  /** Purges the events, so that a check can show that it notices a loss. */
  static final String FORGET = "forget";

  /**
   * Waits for the write in flight, which a {@code PoisonPill} does not. That write could arrive
   * after the next owner's recovery, whose first write would then be refused.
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
      persist(number, stored -> answer(command, ++balance));
    } else {
      answer(command, balance);
    }
  }

  private void answer(String command, long now) {
    String answer = command + " " + now + " " + owner + " " + System.nanoTime();
    getSender().tell(answer + " " + incarnation + " " + failures.get(), ActorRef.noSender());
  }

  private void audit(String command) {
    CompletionStage<String> answer =
        JournalQueries.get(system())
            .currentEventsByPersistenceId(persistenceId(), 1, Long.MAX_VALUE)
            .map(it -> it.event())
            .runWith(Sink.seq(), system())
            .thenApply(all -> command + " " + all.size() + " " + new HashSet<>(all).size());
    Patterns.pipe(answer, getContext().getDispatcher()).to(getSender());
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
