package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.all;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.stream.javadsl.Source;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The code of docs/entities.md, which {@code DocSnippetsTest} compares with that page. */
@ExtendWith(SharedNode.class)
class EntitiesExamplesTest {
  static final class Account extends EventSourcedBehavior<Account.Deposit, Integer, Integer> {
    record Deposit(int cents, ActorRef<Integer> replyTo) {}

    Account(String id) {
      super(PersistenceId.of("Account", id));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<Deposit, Integer, Integer> commandHandler() {
      return newCommandHandlerBuilder()
          .forAnyState()
          .onCommand(Deposit.class, this::onDeposit)
          .build();
    }

    private Effect<Integer, Integer> onDeposit(Deposit command) {
      return Effect()
          .persist(command.cents())
          .thenReply(command.replyTo(), newBalance -> newBalance);
    }

    @Override
    public EventHandler<Integer, Integer> eventHandler() {
      return Account::applyDeposit;
    }

    static Integer applyDeposit(Integer balance, Integer depositedCents) {
      return balance + depositedCents;
    }
  }

  /** {@link JournalShardingTest} runs the same call. */
  static void startAccounts(EntityTypeKey<Account.Deposit> accounts) {
    JournalSharding.init(system, Entity.of(accounts, entity -> new Account(entity.getEntityId())));
  }

  @Test
  void a_deposit_is_visible_to_queries_and_a_purge_erases_the_account() {
    result(
        AskPattern.<Account.Deposit, Integer>ask(
            system.systemActorOf(new Account("anna"), "anna", Props.empty()),
            replyTo -> new Account.Deposit(5, replyTo),
            Duration.ofSeconds(60),
            system.scheduler()));

    Source<EventEnvelope<Integer>, NotUsed> deposits =
        JournalQueries.get(system).currentEventsBySlices("Account", 0, 1023, Offset.noOffset());
    assertEquals(List.of(5), all(deposits.map(EventEnvelope::event)));
    Source<EventEnvelope<Integer>, NotUsed> newDeposits =
        JournalQueries.get(system)
            .eventsBySlices("Account", 0, 1023, Offset.timestamp(Instant.now()));
    assertEquals(List.of(), all(newDeposits.takeWithin(Duration.ofMillis(200))));
    Instant moment = Instant.now();
    CompletionStage<Integer> balance =
        ReplicatedJournal.get(system).stateAt("Account|anna", moment, 0, Account::applyDeposit);
    assertEquals(5, result(balance));

    CompletionStage<Done> purged = ReplicatedJournal.get(system).purge("Account|anna");
    result(purged);
    assertEquals(List.of(), Notebook.of("Account|anna").recovered());
  }
}
