package io.tidemark.example;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.javadsl.RetentionCriteria;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.Set;

/** A bank account that uses only Akka's API. The configuration decides where events are stored. */
final class Account extends EventSourcedBehavior<Account.Command, Account.Event, Account.State> {

  /** Marks the classes that {@code application.conf} binds to the JSON serializer. */
  interface Stored {}

  sealed interface Command {}

  /** Replies with the new balance after the deposit is stored. */
  record Deposit(long cents, ActorRef<Long> replyTo) implements Command {}

  record Withdraw(long cents, ActorRef<WithdrawResult> replyTo) implements Command {}

  record GetBalance(ActorRef<Long> replyTo) implements Command {}

  enum WithdrawResult {
    WITHDRAWN,
    INSUFFICIENT_FUNDS
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Deposited.class, name = "deposited"),
    @JsonSubTypes.Type(value = Withdrawn.class, name = "withdrawn")
  })
  sealed interface Event extends Stored {}

  record Deposited(long cents) implements Event {}

  record Withdrawn(long cents) implements Event {}

  record State(long balance) implements Stored {}

  private Account(PersistenceId id) {
    super(id);
  }

  static Behavior<Command> create(String number) {
    return Behaviors.setup(context -> new Account(PersistenceId.of("account", number)));
  }

  @Override
  public State emptyState() {
    return new State(0);
  }

  @Override
  public CommandHandler<Command, Event, State> commandHandler() {
    return newCommandHandlerBuilder()
        .forAnyState()
        .onCommand(Deposit.class, this::deposit)
        .onCommand(Withdraw.class, this::withdraw)
        .onCommand(GetBalance.class, this::getBalance)
        .build();
  }

  private Effect<Event, State> deposit(Deposit command) {
    return Effect()
        .persist(new Deposited(command.cents()))
        .thenReply(command.replyTo(), State::balance);
  }

  private Effect<Event, State> withdraw(State state, Withdraw command) {
    if (state.balance() < command.cents()) {
      return Effect().reply(command.replyTo(), WithdrawResult.INSUFFICIENT_FUNDS);
    }
    return Effect()
        .persist(new Withdrawn(command.cents()))
        .thenReply(command.replyTo(), updatedState -> WithdrawResult.WITHDRAWN);
  }

  private Effect<Event, State> getBalance(State state, GetBalance command) {
    return Effect().reply(command.replyTo(), state.balance());
  }

  @Override
  public EventHandler<State, Event> eventHandler() {
    return newEventHandlerBuilder()
        .forAnyState()
        .onEvent(Deposited.class, (state, event) -> new State(state.balance() + event.cents()))
        .onEvent(Withdrawn.class, (state, event) -> new State(state.balance() - event.cents()))
        .build();
  }

  /** Takes a snapshot every 50 events, and deletes the events that the three latest do not need. */
  @Override
  public RetentionCriteria retentionCriteria() {
    return RetentionCriteria.snapshotEvery(50, 2).withDeleteEventsOnSnapshot();
  }

  /** An existing entity can keep its tags: this journal stores the event and ignores them. */
  @Override
  public Set<String> tagsFor(Event event) {
    return Set.of("accounts");
  }
}
