package io.tidemark.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.AskPattern;
import akka.actor.typed.javadsl.Behaviors;
import akka.pattern.StatusReply;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.BufferExhaustedException;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerException;
import io.tidemark.client.ProducerMessage;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The examples of docs/producing-and-consuming.md. */
class ProducingExamplesTest {
  @RegisterExtension private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private static final List<Order> ORDERS =
      List.of(new Order("customer-7", "tea"), new Order("customer-8", "a cake"));

  record Order(String customer, String what) {}

  /** An order, and whom to tell of it. */
  record Ticket(Order order, String waiter) {}

  private static ActorSystem<Void> system;
  private static ProducerSettings<String, Order> settings;

  @BeforeAll
  static void createTopic() {
    TIDEMARK.createTopic("orders", 3);
    system = TIDEMARK.system();
    TidemarkClient tidemark = TIDEMARK.client();
    // docs: settings
    ProducerSettings<String, Order> settings =
        ProducerSettings.create(tidemark, Serializer.string(), Serializer.json(Order.class))
            .withCompression(Compression.ZSTD)
            .withLinger(Duration.ofMillis(20));
    // docs: end
    ProducingExamplesTest.settings = settings;
  }

  @Test
  void the_sink_example_completes_successfully() {
    List<Order> orders = ORDERS;
    // docs: sink
    CompletionStage<Done> written =
        Source.from(orders)
            .map(order -> new ProducerRecord<>("orders", order.customer(), order))
            .runWith(Producer.plainSink(settings), system);
    // docs: end
    InProcessNodes.await(written);
  }

  @Test
  void the_flow_example_emits_one_result_per_record() {
    List<Ticket> tickets = ORDERS.stream().map(order -> new Ticket(order, "Ada")).toList();
    // docs: flow
    CompletionStage<List<String>> results =
        Source.from(tickets)
            .map(
                ticket ->
                    new ProducerMessage<>(
                        new ProducerRecord<>("orders", ticket.order().customer(), ticket.order()),
                        ticket))
            .via(Producer.flow(settings))
            .map(result -> result.passThrough().waiter() + ": stored as " + result.metadata())
            .runWith(Sink.seq(), system);
    // docs: end
    assertEquals(2, InProcessNodes.await(results).size());
  }

  private final CompletableFuture<Done> orderSeen = new CompletableFuture<>();

  private List<ProducerRecord<String, String>> ticketsFor(ConsumerRecord<String, String> order) {
    orderSeen.complete(Done.getInstance());
    return List.of(
        new ProducerRecord<>("tickets", "kitchen", order.value()),
        new ProducerRecord<>("tickets", "bar", order.value()));
  }

  @Test
  @Tag("long")
  void the_committable_sink_example_writes_all_records_of_an_order() {
    TIDEMARK.createTopic("placed-orders", 1);
    TIDEMARK.createTopic("tickets", 1);
    TidemarkClient tidemark = TIDEMARK.client();
    var producerSettings =
        ProducerSettings.create(tidemark, Serializer.string(), Serializer.string());
    var consumerSettings =
        ConsumerSettings.create(tidemark, Deserializer.string(), Deserializer.string())
            .withGroupId("tickets");
    Producer.create(producerSettings).send(new ProducerRecord<>("placed-orders", "tea"));

    Consumer.DrainingControl<Done> control =
        Consumer.committableSource(consumerSettings, Subscriptions.topics("placed-orders"))
            .map(
                message ->
                    ProducerMessage.multi(
                        ticketsFor(message.record()), message.committableOffset()))
            .toMat(
                Producer.committableSink(producerSettings, CommitterSettings.create(tidemark)),
                Consumer::createDrainingControl)
            .run(system);

    InProcessNodes.await(orderSeen.thenCompose(seen -> control.drainAndShutdown()));
    assertThat(TIDEMARK.read("tickets", Deserializer.string(), IsolationLevel.READ_COMMITTED))
        .containsExactly("tea", "tea");
  }

  @Test
  void the_supervision_example_resumes_after_an_oversized_record_is_rejected() {
    Order oversized = new Order("customer-9", "x".repeat(17 << 20));
    List<Order> orders = List.of(ORDERS.get(0), oversized, new Order("customer-10", "coffee"));
    // docs: supervision
    Set<ErrorCode> invalid =
        Set.of(ErrorCode.MESSAGE_TOO_LARGE, ErrorCode.INVALID_RECORD, ErrorCode.INVALID_TIMESTAMP);
    CompletionStage<Done> written =
        Source.from(orders)
            .map(order -> new ProducerRecord<>("orders", order.customer(), order))
            .map(record -> new ProducerMessage<>(record, record.value()))
            .via(Producer.flow(settings))
            .withAttributes(
                ActorAttributes.withSupervisionStrategy(
                    failure ->
                        failure instanceof ProducerException refused
                                && invalid.contains(refused.error())
                            ? Supervision.resume()
                            : Supervision.stop()))
            .runWith(Sink.ignore(), system);
    // docs: end
    InProcessNodes.await(written);
    assertThat(TIDEMARK.read("orders", Deserializer.string(), IsolationLevel.READ_UNCOMMITTED))
        .anyMatch(it -> it.contains("customer-10"))
        .noneMatch(it -> it.contains("customer-9"));
  }

  @Test
  void the_send_example_gets_an_acknowledgement_and_closes_the_producer() {
    Order order = ORDERS.get(0);
    // docs: send
    Producer<String, Order> producer = Producer.create(settings);
    CompletionStage<String> answer =
        producer
            .send(new ProducerRecord<>("orders", order.customer(), order))
            .handle(
                (RecordMetadata written, Throwable failure) -> {
                  if (failure == null) {
                    return "Accepted at offset " + written.offset();
                  }
                  system.log().warn("The order was not acknowledged", failure);
                  if (failure instanceof BufferExhaustedException) {
                    return "Too busy, please try again later";
                  }
                  if (failure instanceof ProducerException error && error.mayBeWritten()) {
                    return "Outcome unknown, please check before ordering again";
                  }
                  return "The order was not stored";
                });
    // docs: end
    assertEquals("Accepted at offset", InProcessNodes.await(answer).substring(0, 18));
    // docs: close
    CompletionStage<Done> closed = producer.close();
    // docs: end
    InProcessNodes.await(closed);
  }

  @Test
  void the_actor_example_replies_with_the_offset() {
    Producer<String, Order> producer = Producer.create(settings);
    ActorRef<Command> desk =
        system.systemActorOf(
            Behaviors.setup(context -> orderDesk(context, producer)), "desk", Props.empty());

    CompletionStage<Long> offset =
        AskPattern.askWithStatus(
            desk,
            replyTo -> new PlaceOrder(ORDERS.get(0), replyTo),
            Duration.ofSeconds(150),
            system.scheduler());

    assertTrue(InProcessNodes.await(offset) >= 0);
  }

  // docs: actor
  sealed interface Command {}

  record PlaceOrder(Order order, ActorRef<StatusReply<Long>> replyTo) implements Command {}

  record Written(StatusReply<Long> result, ActorRef<StatusReply<Long>> replyTo)
      implements Command {}

  static Behavior<Command> orderDesk(
      ActorContext<Command> context, Producer<String, Order> producer) {
    return Behaviors.receive(Command.class)
        .onMessage(PlaceOrder.class, command -> onPlaceOrder(command, context, producer))
        .onMessage(Written.class, written -> onWritten(written))
        .build();
  }

  static Behavior<Command> onPlaceOrder(
      PlaceOrder command, ActorContext<Command> context, Producer<String, Order> producer) {
    Order order = command.order();
    context.pipeToSelf(
        producer.send(new ProducerRecord<>("orders", order.customer(), order)),
        (record, failure) ->
            new Written(
                failure == null
                    ? StatusReply.success(record.offset())
                    : StatusReply.error(failure.getMessage()),
                command.replyTo()));
    return Behaviors.same();
  }

  static Behavior<Command> onWritten(Written written) {
    written.replyTo().tell(written.result());
    return Behaviors.same();
  }

  // docs: end

  @Test
  void the_serializer_example_encodes_a_uuid_and_the_header_example_adds_a_header()
      throws Exception {
    UUID id = UUID.randomUUID();
    // docs: serializer
    Serializer<UUID> uuidSerializer =
        (topic, data) ->
            ByteBuffer.allocate(16)
                .putLong(data.getMostSignificantBits())
                .putLong(data.getLeastSignificantBits())
                .flip();
    // docs: end
    ByteBuffer bytes = uuidSerializer.serialize("orders", id);
    assertEquals(id, new UUID(bytes.getLong(), bytes.getLong()));
    // docs: header
    ProducerRecord<String, String> record =
        new ProducerRecord<>("notes", "customer-7", "no sugar")
            .withHeader("trace", UTF_8.encode("7c3f"));
    // docs: end
    assertEquals("trace", record.headers().get(0).key());
  }
}
