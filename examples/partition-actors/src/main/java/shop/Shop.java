package shop;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import akka.pattern.Patterns;
import io.tidemark.client.RecordMetadata;
import io.tidemark.cluster.PartitionSharding;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** Takes orders and answers queries. Each node has one, and reaches all customers through it. */
final class Shop {
  /** Longer than the 120 s for which the producer retries, so that its result arrives. */
  private static final Duration ORDER_TIMEOUT = Duration.ofSeconds(130);

  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(1);
  private static final int QUERY_RETRIES = 90;

  private final ActorSystem<?> system;
  private final ActorRef<OrderDesk.Command> desk;
  private final PartitionSharding orders;

  Shop(ActorSystem<?> system, Topics topics) {
    this.system = system;
    desk = system.systemActorOf(OrderDesk.create(topics.orderProducer()), "desk", Props.empty());
    orders = PartitionSharding.of(system, Topics.ORDERS, Topics.PARTITIONS);
    orders.initPerPartition(Totals.TYPE, partition -> Totals.create(topics, partition));
  }

  CompletionStage<RecordMetadata> placeOrder(String customer, long cents) {
    return AskPattern.askWithStatus(
        desk,
        replyTo -> new OrderDesk.PlaceOrder(customer, cents, replyTo),
        ORDER_TIMEOUT,
        system.scheduler());
  }

  /** A query on its way to a crashed node is lost, so this method repeats it every second. */
  CompletionStage<Long> total(String customer) {
    var totals = orders.entityRefFor(Totals.TYPE, orders.partitionOf(customer));
    return Patterns.retry(
        () -> totals.<Long>ask(replyTo -> new Totals.GetTotal(customer, replyTo), QUERY_TIMEOUT),
        QUERY_RETRIES,
        system.executionContext());
  }
}
