package io.tidemark.example.actors;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.Receive;
import akka.actor.typed.javadsl.StashBuffer;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.pattern.StatusReply;
import akka.stream.Materializer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.PartitionSharding;
import io.tidemark.cluster.Tidemark;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * A shop on three nodes. An entity for each customer writes that customer's orders to a topic, and
 * an actor for each partition adds them up. Both run on the partition's leader, and any node can
 * ask them.
 */
public final class PartitionActors {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** Marks the messages that travel between nodes, which application.conf binds to Jackson. */
  public interface Json {}

  /** The entity that writes one customer's orders, with the customer's name as the key. */
  public static final class Customer {
    public record PlaceOrder(long cents, ActorRef<StatusReply<Placed>> replyTo) implements Json {}

    public record Placed(int partition, long offset) implements Json {}

    static final EntityTypeKey<PlaceOrder> TYPE =
        EntityTypeKey.create(PlaceOrder.class, "Customer");

    static Behavior<PlaceOrder> create(String name, Producer<String, Long> producer) {
      return Behaviors.receiveMessage(
          order -> {
            producer
                .send(new ProducerRecord<>("orders", name, order.cents()))
                .thenApply(written -> new Placed(written.partition(), written.offset()))
                .thenApply(StatusReply::success)
                .exceptionally(failure -> StatusReply.error(failure.getMessage()))
                .thenAccept(order.replyTo()::tell);
            return Behaviors.same();
          });
    }
  }

  /** The actor that adds up one partition's orders. It reads them again whenever it starts. */
  public static final class Totals extends AbstractBehavior<Totals.Command> {
    public sealed interface Command {}

    /** Asks for a customer's total, once the actor has read the order at the given offset. */
    public record GetTotal(String customer, long offset, ActorRef<Total> replyTo)
        implements Command, Json {}

    public record Total(long cents, int node) implements Json {}

    private record Consumed(ConsumerRecord<String, Long> order, ActorRef<Done> replyTo)
        implements Command {}

    private record ConsumerStopped(Throwable failure) implements Command {}

    static final EntityTypeKey<Command> TYPE = EntityTypeKey.create(Command.class, "Totals");

    private final Map<String, Long> centsByCustomer = new HashMap<>();
    private final StashBuffer<Command> waitingQueries;
    private long lastOffset = -1;

    static Behavior<Command> create(TopicPartition partition) {
      return Behaviors.setup(
          context -> Behaviors.withStash(1_000, stash -> new Totals(context, stash, partition)));
    }

    private Totals(ActorContext<Command> context, StashBuffer<Command> stash, TopicPartition from) {
      super(context);
      this.waitingQueries = stash;
      consume(context, from);
    }

    private static void consume(ActorContext<Command> context, TopicPartition partition) {
      ActorSystem<Void> system = context.getSystem();
      ActorRef<Command> self = context.getSelf();
      ConsumerSettings<String, Long> settings =
          ConsumerSettings.create(
              Tidemark.get(system).client(), Deserializer.string(), Deserializer.json(Long.class));
      CompletionStage<Done> consuming =
          Consumer.plainSource(settings, Subscriptions.assignmentFromEarliest(partition))
              // Waiting for the actor's reply keeps its mailbox from filling up.
              .mapAsync(
                  1,
                  order ->
                      AskPattern.<Command, Done>ask(
                          self, reply -> new Consumed(order, reply), TIMEOUT, system.scheduler()))
              // With this materializer, the stream stops when the actor does.
              .run(Materializer.createMaterializer(context));
      context.pipeToSelf(consuming, (done, failure) -> new ConsumerStopped(failure));
    }

    @Override
    public Receive<Command> createReceive() {
      return newReceiveBuilder()
          .onMessage(Consumed.class, this::onConsumed)
          .onMessage(GetTotal.class, this::onGetTotal)
          .onMessage(ConsumerStopped.class, this::onConsumerStopped)
          .build();
    }

    private Behavior<Command> onConsumed(Consumed consumed) {
      centsByCustomer.merge(consumed.order().key(), consumed.order().value(), Long::sum);
      lastOffset = consumed.order().offset();
      consumed.replyTo().tell(Done.getInstance());
      return waitingQueries.unstashAll(this);
    }

    private Behavior<Command> onGetTotal(GetTotal query) {
      if (query.offset() <= lastOffset) {
        long cents = centsByCustomer.getOrDefault(query.customer(), 0L);
        query.replyTo().tell(new Total(cents, Tidemark.get(getContext().getSystem()).brokerId()));
      } else if (!waitingQueries.isFull()) {
        // A query that does not fit is dropped, and times out.
        waitingQueries.stash(query);
      }
      return this;
    }

    /** Stops the actor, which PartitionSharding then starts again. */
    private Behavior<Command> onConsumerStopped(ConsumerStopped stopped) {
      getContext().getLog().warn("The consumer has stopped, and will restart", stopped.failure());
      return Behaviors.stopped();
    }
  }

  private final ActorSystem<Void> system;
  private final PartitionSharding orders;

  /** Starts the shop's actors. Every node does this once. */
  private PartitionActors(ActorSystem<Void> system) {
    this.system = system;
    TidemarkClient client = Tidemark.get(system).client();
    Producer<String, Long> producer =
        Producer.create(
            ProducerSettings.create(client, Serializer.string(), Serializer.json(Long.class)));

    PartitionSharding orders = PartitionSharding.of(system, "orders", 6);
    orders.initPerPartition(Totals.TYPE, Totals::create);
    orders.initByKey(
        Entity.of(Customer.TYPE, entity -> Customer.create(entity.getEntityId(), producer)));
    this.orders = orders;
  }

  private CompletionStage<Customer.Placed> placeOrder(String customer, long cents) {
    return ClusterSharding.get(system)
        .entityRefFor(Customer.TYPE, customer)
        .askWithStatus(replyTo -> new Customer.PlaceOrder(cents, replyTo), TIMEOUT);
  }

  private CompletionStage<Totals.Total> totalAfter(String customer, Customer.Placed order) {
    return orders
        .entityRefFor(Totals.TYPE, order.partition())
        .ask(replyTo -> new Totals.GetTotal(customer, order.offset(), replyTo), TIMEOUT);
  }

  /** Runs the shop. The argument is an empty directory for the nodes' data. */
  public static void main(String[] args) throws IOException {
    run(Path.of(args[0])).forEach(System.out::println);
  }

  /** Places orders through node 1, asks through node 2, and does both again without node 3. */
  static List<String> run(Path directory) throws IOException {
    List<ActorSystem<Void>> nodes = startNodes(directory);
    try {
      nodes.forEach(node -> await(Tidemark.get(node).whenReady()));
      // The totals are rebuilt from the log, so it must keep all orders.
      NewTopic topic = NewTopic.of("orders", 6).withConfigs(Map.of("retention-time", "unlimited"));
      await(Tidemark.get(nodes.get(0)).client().ensureTopic(topic));
      List<PartitionActors> shops = nodes.stream().map(PartitionActors::new).toList();

      List<String> report = new ArrayList<>(orderAndAsk(shops.get(0), shops.get(1)));
      await(Tidemark.get(nodes.get(2)).stop());
      report.add("Node 3 has stopped.");
      report.addAll(orderAndAsk(shops.get(0), shops.get(1)));
      return report;
    } finally {
      nodes.stream()
          .map(node -> Tidemark.get(node).stop())
          .toList()
          .forEach(PartitionActors::await);
    }
  }

  private static List<String> orderAndAsk(PartitionActors ordering, PartitionActors asking) {
    List<String> report = new ArrayList<>();
    for (String customer : List.of("anna", "ben", "carla", "dan")) {
      Customer.Placed order = await(ordering.placeOrder(customer, 250));
      Totals.Total total = await(asking.totalAfter(customer, order));
      report.add(
          "%s has spent %s cents, says the actor of partition %s on node %s."
              .formatted(customer, total.cents(), order.partition(), total.node()));
    }
    return report;
  }

  /** Starts three nodes in this JVM. In production, each has its own process and host. */
  private static List<ActorSystem<Void>> startNodes(Path directory) throws IOException {
    List<Integer> ports = findFreePorts();
    List<ActorSystem<Void>> nodes = new ArrayList<>();
    for (int id = 1; id <= ports.size(); id++) {
      Config own =
          ConfigFactory.parseMap(
              Map.of(
                  "akka.remote.artery.canonical.port", ports.get(id - 1),
                  "tidemark.broker.id", id,
                  "tidemark.controller.voters", ports.stream().map(p -> "127.0.0.1:" + p).toList(),
                  "tidemark.storage.directory", directory.resolve("node-" + id).toString()));
      ActorSystem<Void> node =
          ActorSystem.create(Behaviors.empty(), "shop", own.withFallback(ConfigFactory.load()));
      Tidemark.get(node).joinCluster(node::terminate);
      nodes.add(node);
    }
    return nodes;
  }

  private static List<Integer> findFreePorts() throws IOException {
    InetAddress host = InetAddress.getByName("127.0.0.1");
    try (var first = new ServerSocket(0, 1, host);
        var second = new ServerSocket(0, 1, host);
        var third = new ServerSocket(0, 1, host)) {
      return List.of(first.getLocalPort(), second.getLocalPort(), third.getLocalPort());
    }
  }

  private static <T> T await(CompletionStage<T> stage) {
    return stage.toCompletableFuture().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
  }
}
