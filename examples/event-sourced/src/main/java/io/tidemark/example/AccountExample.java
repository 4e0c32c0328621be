package io.tidemark.example;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.query.EventEnvelope;
import akka.persistence.query.PersistenceQuery;
import akka.stream.javadsl.Sink;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.StorageException;
import io.tidemark.storage.SegmentReadJournal;
import io.tidemark.storage.TidemarkStorage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Shows how to use Tidemark's local journal without a cluster. It recovers an event-sourced bank
 * account from the given storage directory, deposits and withdraws money, and prints the events
 * that remain in the journal.
 */
public final class AccountExample {
  private static final String NUMBER = "4711";
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /**
   * The outcome of one run.
   *
   * @param before the balance that was recovered at the start
   * @param after the balance at the end
   * @param events the events that are still in the journal
   */
  record RunResult(long before, long after, List<EventEnvelope> events) {}

  private static final class StoppedException extends Exception {
    private static final long serialVersionUID = 1;

    StoppedException() {
      super("the account has stopped; the lines above say why. Its balance is safe");
    }
  }

  private AccountExample() {}

  public static void main(String[] args) throws Exception {
    if (args.length != 1) {
      System.err.println("usage: examples/event-sourced/run DIRECTORY");
      System.exit(2);
    }
    try {
      show(runOnce(configFor(args[0]), 150));
    } catch (StorageException | StoppedException e) {
      System.err.println("account: " + e.getMessage());
      System.exit(1);
    }
  }

  private static void show(RunResult result) {
    System.out.println("balance before " + result.before() + ", after " + result.after());
    System.out.println("events in the journal, after the older ones were deleted:");
    result
        .events()
        .forEach(envelope -> System.out.println(envelope.sequenceNr() + " " + envelope.event()));
  }

  /** Returns the application's settings, with the given storage directory. */
  static Config configFor(String directory) {
    return ConfigFactory.parseMap(Map.of("tidemark.storage.directory", directory))
        .withFallback(ConfigFactory.load());
  }

  /** Starts an actor system, deposits 10 cents several times, withdraws 1 cent, and shuts down. */
  static RunResult runOnce(Config config, int deposits) throws Exception {
    ActorSystem<Account.Command> account =
        ActorSystem.create(Behaviors.setup(AccountExample::open), "bank", config);
    try {
      // Throws a StorageException with the reason if the directory cannot be used.
      TidemarkStorage.get(account);
      long before = ask(account, Account.GetBalance::new);
      for (int i = 0; i < deposits; i++) {
        ask(account, (ActorRef<Long> replyTo) -> new Account.Deposit(10, replyTo));
      }
      Account.WithdrawResult withdrawal = ask(account, replyTo -> new Account.Withdraw(1, replyTo));
      if (withdrawal != Account.WithdrawResult.WITHDRAWN) {
        throw new IllegalStateException("The withdrawal was refused: " + withdrawal);
      }
      long after = ask(account, Account.GetBalance::new);
      return new RunResult(before, after, events(account));
    } finally {
      account.terminate();
      account.getWhenTerminated().toCompletableFuture().get();
    }
  }

  /** Starts the account, or stops if the storage cannot be opened, which runOnce then reports. */
  private static Behavior<Account.Command> open(ActorContext<Account.Command> context) {
    try {
      TidemarkStorage.get(context.getSystem());
      return Account.create(NUMBER);
    } catch (StorageException e) {
      return Behaviors.stopped();
    }
  }

  /**
   * Waits for the reply. A journal failure stops the account and its actor system, in which case
   * this method fails immediately instead of waiting for the timeout.
   */
  private static <R> R ask(
      ActorSystem<Account.Command> account, Function<ActorRef<R>, Account.Command> command)
      throws Exception {
    CompletableFuture<R> answer =
        AskPattern.<Account.Command, R>ask(account, command::apply, TIMEOUT, account.scheduler())
            .toCompletableFuture();
    account.getWhenTerminated().thenRun(() -> answer.completeExceptionally(new StoppedException()));
    try {
      return get(answer);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof StoppedException stopped ? stopped : e;
    }
  }

  private static List<EventEnvelope> events(ActorSystem<?> system)
      throws InterruptedException, ExecutionException, TimeoutException {
    return get(
        PersistenceQuery.get(system)
            .getReadJournalFor(SegmentReadJournal.Java.class, SegmentReadJournal.IDENTIFIER)
            .currentEventsByPersistenceId("account|" + NUMBER, 0, Long.MAX_VALUE)
            .runWith(Sink.seq(), system));
  }

  private static <T> T get(CompletionStage<T> stage)
      throws InterruptedException, ExecutionException, TimeoutException {
    return stage.toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }
}
