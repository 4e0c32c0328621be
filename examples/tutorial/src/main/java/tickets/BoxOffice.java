package tickets;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.japi.function.Function;
import akka.pattern.Patterns;
import io.tidemark.entities.JournalSharding;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.Machines;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Sells tickets. Each node has one, and reaches all shows and all customers through it. */
final class BoxOffice {
  private static final Duration ASK_TIMEOUT = Duration.ofSeconds(1);
  private static final int RETRIES = 60;

  private final ActorSystem<?> system;
  private final MachineSet<?, Show.Seats> shows;
  private final ClusterSharding sharding;

  BoxOffice(ActorSystem<?> system) {
    this.system = system;
    shows = Machines.get(system).init(Show.TYPE);
    sharding = ClusterSharding.get(system);
    JournalSharding.init(
        system, Entity.of(Customer.TYPE, entity -> new Customer(entity.getEntityId())));
  }

  /** Buys the seat and gives the ticket to the customer. It is safe to repeat after a failure. */
  CompletionStage<Show.Result> buy(String customer, String show, int seat) {
    String ticket = show + "/" + seat;
    return shows
        .refFor(show)
        .ask(new Show.Buy(seat, customer))
        .thenCompose(
            result -> {
              if (result == Show.Result.SEAT_TAKEN) {
                return CompletableFuture.completedFuture(result);
              }
              return ask(customer, replyTo -> new Customer.Add(ticket, replyTo))
                  .thenApply(tickets -> result);
            });
  }

  CompletionStage<Show.Result> reserve(String customer, String show, int seat) {
    return shows.refFor(show).ask(new Show.Reserve(seat, customer));
  }

  CompletionStage<List<String>> tickets(String customer) {
    return ask(customer, Customer.Get::new).thenApply(Customer.Tickets::all);
  }

  /** Akka loses a message that is on its way to a dying node, so the caller retries. */
  private CompletionStage<Customer.Tickets> ask(
      String customer, Function<ActorRef<Customer.Tickets>, Customer.Command> command) {
    return Patterns.retry(
        () -> sharding.entityRefFor(Customer.TYPE, customer).ask(command, ASK_TIMEOUT),
        RETRIES,
        system.executionContext());
  }
}
