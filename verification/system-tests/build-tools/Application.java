package shop;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.query.Offset;
import akka.persistence.query.javadsl.DurableStateStoreQuery;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.persistence.typed.state.javadsl.DurableStateBehavior;
import akka.stream.javadsl.Sink;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.ReplicatedJournal;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A small application that BuildToolsTest builds with each build tool. It stores an event and a
 * durable state with Akka's Jackson serializer, and prints what the queries return for them.
 */
public final class Application {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  public record Deposit(String account, int amount) implements JsonSerializable {}

  private static final class Account
      extends EventSourcedBehavior<ActorRef<Integer>, Deposit, Integer> {
    Account() {
      super(PersistenceId.of("Account", "anna"));
    }

    @Override
    public Integer emptyState() {
      return 0;
    }

    @Override
    public CommandHandler<ActorRef<Integer>, Deposit, Integer> commandHandler() {
      return (balance, replyTo) ->
          Effect().persist(new Deposit("anna", 5)).thenReply(replyTo, newBalance -> newBalance);
    }

    @Override
    public EventHandler<Integer, Deposit> eventHandler() {
      return (balance, deposit) -> balance + deposit.amount();
    }

    @Override
    public Set<String> tagsFor(Deposit deposit) {
      return Set.of("deposits");
    }
  }

  private static final class LatestDeposit
      extends DurableStateBehavior<ActorRef<Integer>, Deposit> {
    LatestDeposit() {
      super(PersistenceId.of("LatestDeposit", "bob"));
    }

    @Override
    public Deposit emptyState() {
      return new Deposit("bob", 0);
    }

    @Override
    public akka.persistence.typed.state.javadsl.CommandHandler<ActorRef<Integer>, Deposit>
        commandHandler() {
      return (state, replyTo) ->
          Effect().persist(new Deposit("bob", 7)).thenReply(replyTo, Deposit::amount);
    }

    @Override
    public String tag() {
      return "latest";
    }
  }

  public static void main(String[] args) {
    run(system -> {});
  }

  /** Stores and queries the data, runs the further step, and then ends the JVM. */
  static void run(Consumer<ActorSystem<?>> furtherStep) {
    try {
      ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop");
      System.out.println("Version: " + system.settings().config().getString("akka.version"));
      await(Tidemark.get(system).whenReady());
      System.out.println("Balance: " + ask(system, new Account(), "account"));
      System.out.println("Durable state: " + ask(system, new LatestDeposit(), "latest"));
      query(system);
      furtherStep.accept(system);
      system.terminate();
      await(system.getWhenTerminated());
    } catch (RuntimeException | LinkageError e) {
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  private static int ask(ActorSystem<?> system, Behavior<ActorRef<Integer>> entity, String name) {
    ActorRef<ActorRef<Integer>> actor = system.systemActorOf(entity, name, Props.empty());
    return await(
        AskPattern.<ActorRef<Integer>, Integer>ask(
            actor, replyTo -> replyTo, TIMEOUT, system.scheduler()));
  }

  @SuppressWarnings("unchecked")
  private static void query(ActorSystem<?> system) {
    var events = JournalQueries.get(system).currentEventsByTag("deposits", Offset.noOffset());
    System.out.println("Query: " + await(events.runWith(Sink.head(), system)).event());

    DurableStateStoreQuery<Object> states =
        DurableStateStoreRegistry.get(system)
            .getDurableStateStoreFor(DurableStateStoreQuery.class, ReplicatedJournal.STATE_STORE);
    var changes = states.currentChanges("latest", Offset.noOffset());
    System.out.println("Changed: " + await(changes.runWith(Sink.head(), system)).persistenceId());
  }

  static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }
}
