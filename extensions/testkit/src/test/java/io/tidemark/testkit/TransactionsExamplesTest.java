package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.stream.KillSwitches;
import akka.stream.RestartSettings;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.RestartFlow;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerException;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TransactionResult;
import io.tidemark.client.Transactional;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.SerializationException;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The examples of docs/transactions.md, and what it promises, on three nodes. */
class TransactionsExamplesTest {
  @RegisterExtension static final TidemarkTestKit TIDEMARK = TidemarkTestKit.threeNodes();

  private final TidemarkClient tidemark = TIDEMARK.client();
  private final ActorSystem<Void> system = TIDEMARK.system();
  private final ProducerSettings<String, String> producerSettings =
      ProducerSettings.create(tidemark, Serializer.string(), Serializer.string());
  private final ConsumerSettings<String, String> consumerSettings =
      ConsumerSettings.create(tidemark, Deserializer.string(), Deserializer.string());

  private static List<String> committed(String topic) {
    return TIDEMARK.read(topic, Deserializer.string(), IsolationLevel.READ_COMMITTED).stream()
        .sorted()
        .toList();
  }

  private static Throwable reasonOf(CompletionStage<TransactionResult> result) {
    return assertInstanceOf(TransactionResult.Aborted.class, await(result)).reason();
  }

  @Test
  void consumers_see_all_records_of_a_committed_transfer_and_none_of_an_aborted_transfer() {
    TIDEMARK.createTopic("accounts", 3);

    Producer<String, String> bank = Producer.create(producerSettings.withTransactionalId("bank-1"));

    CompletionStage<TransactionResult> result =
        bank.transact(
            transaction -> {
              transaction.send(new ProducerRecord<>("accounts", "alice", "-100"));
              transaction.send(new ProducerRecord<>("accounts", "bob", "+100"));
            });

    result.thenAccept(
        outcome -> {
          if (outcome instanceof TransactionResult.Aborted aborted) {
            system.log().warn("No money was transferred", aborted.reason());
          } else if (outcome instanceof TransactionResult.Unknown unknown) {
            system.log().error("Check the accounts before retrying", unknown.reason());
          }
        });

    RuntimeException overdrawn = new IllegalStateException("overdrawn");
    var rejected =
        bank.transactAsync(
            tx ->
                tx.send(new ProducerRecord<>("accounts", "bob", "+5"))
                    .thenCompose(written -> CompletableFuture.failedFuture(overdrawn)));
    var tooLarge =
        bank.transact(
            tx -> {
              tx.send(new ProducerRecord<>("accounts", "bob", "+6"));
              tx.send(new ProducerRecord<>("accounts", "alice", "6".repeat(2 << 20)));
            });
    bank.transact(tx -> tx.send(new ProducerRecord<>("accounts", "bob", "+7")));
    await(bank.close());

    assertEquals(new TransactionResult.Committed(), await(result));
    assertSame(overdrawn, reasonOf(rejected));
    assertEquals(ErrorCode.MESSAGE_TOO_LARGE, ((ProducerException) reasonOf(tooLarge)).error());
    assertTrue(
        TIDEMARK
            .read("accounts", Deserializer.string(), IsolationLevel.READ_UNCOMMITTED)
            .contains("+5"));
    var bookings =
        Consumer.plainSource(
            consumerSettings.withGroupId("audit"), Subscriptions.topics("accounts"));
    assertEquals(
        Set.of("+100", "+7", "-100"),
        Set.copyOf(await(bookings.take(3).map(ConsumerRecord::value).runWith(Sink.seq(), system))));
  }

  @Test
  void a_fenced_producer_learns_which_producer_replaced_it_and_when() {
    TIDEMARK.createTopic("fenced", 1);
    Producer<String, String> first = Producer.create(producerSettings.withTransactionalId("same"));

    var replaced =
        first.transactAsync(
            tx ->
                tx.send(new ProducerRecord<>("fenced", "k", "first"))
                    .thenCompose(
                        written ->
                            Producer.create(producerSettings.withTransactionalId("same"))
                                .transact(
                                    next ->
                                        next.send(new ProducerRecord<>("fenced", "k", "second")))));

    String message = reasonOf(replaced).getMessage();
    assertTrue(
        message.matches(
            "PRODUCER_FENCED.* process " + ProcessHandle.current().pid() + " .* at 2.*"),
        message);
    assertEquals(
        message,
        reasonOf(first.transact(tx -> tx.send(new ProducerRecord<>("fenced", "k", "again"))))
            .getMessage());
    assertEquals(List.of("second"), committed("fenced"));
  }

  @Test
  void misuse_of_the_transactional_producer_api_is_rejected() {
    assertThrows(
        IllegalStateException.class, () -> Producer.create(producerSettings).transact(tx -> {}));
    assertThrows(
        IllegalArgumentException.class,
        () -> producerSettings.withTransactionalId("x").withAcks(Acks.LEADER));
    assertThrows(
        IllegalArgumentException.class,
        () -> producerSettings.withTransactionalId("x".repeat(250)));
    Producer<String, String> producer =
        Producer.create(producerSettings.withTransactionalId("wrong"));
    String error =
        await(
            producer
                .send(new ProducerRecord<>("t", "k", "v"))
                .handle((no, failure) -> failure.getMessage()));
    assertThat(error).contains("only within transact");
    await(producer.close());
    assertThat(reasonOf(producer.transact(tx -> {})).getMessage()).contains("closed");
  }

  private final AtomicInteger seen = new AtomicInteger();

  /** One result is too large, so its transaction is aborted after others of it were written. */
  private ProducerRecord<String, String> invoice(ConsumerRecord<String, String> order) {
    return new ProducerRecord<>(
        "invoices",
        order.key(),
        seen.incrementAndGet() == 150 ? "x".repeat(2 << 20) : order.value());
  }

  @Test
  @Tag("long")
  void a_transactional_stream_that_restarts_after_an_abort_writes_each_result_exactly_once() {
    TIDEMARK.createTopic("orders", 3);
    TIDEMARK.createTopic("invoices", 2);
    List<String> orders = IntStream.range(0, 300).mapToObj(String::valueOf).sorted().toList();
    await(
        Source.from(orders)
            .map(it -> new ProducerRecord<>("orders", it, it))
            .runWith(Producer.plainSink(producerSettings), system));

    var billing =
        Consumer.restartOnFailures(
            RestartSettings.create(Duration.ofMillis(100), Duration.ofSeconds(10), 0.2),
            () ->
                Transactional.source(
                        consumerSettings.withGroupId("billing"), Subscriptions.topics("orders"))
                    .map(message -> message.produce(invoice(message.record())))
                    .via(Transactional.flow(producerSettings, "billing-1")));

    await(billing.take(orders.size()).run(system));
    assertEquals(orders, committed("invoices"));
    assertThat(seen.get()).isGreaterThan(orders.size());
  }

  private void write(String topic, int records) {
    await(
        Source.range(1, records)
            .map(it -> new ProducerRecord<String, String>(topic, 0, null, it.toString()))
            .runWith(Producer.plainSink(producerSettings), system));
  }

  @Test
  @Tag("long")
  void a_transactional_flow_commits_before_a_transaction_exceeds_the_buffer_memory() {
    TIDEMARK.createTopic("small", 1);
    TIDEMARK.createTopic("large", 1);
    write("small", 200);
    ProducerRecord<String, String> large = new ProducerRecord<>("large", "x".repeat(100_000));

    int takenBeforeTheFirstCommit =
        await(
            Transactional.source(
                    consumerSettings.withGroupId("large"), Subscriptions.topics("small"))
                .map(
                    message -> {
                      seen.incrementAndGet();
                      return message.produce(large);
                    })
                .via(Transactional.flow(producerSettings.withBufferMemory(1 << 20), "large"))
                .map(committed -> seen.get())
                .runWith(Sink.head(), system));

    assertThat(takenBeforeTheFirstCommit)
        .as(takenBeforeTheFirstCommit + " records")
        .isLessThanOrEqualTo(10);
  }

  @Test
  void a_consumer_shuts_down_when_its_stream_fails_during_a_partition_assignment() {
    TIDEMARK.createTopic("assigned", 1);
    SharedKillSwitch failure = KillSwitches.shared("failure");
    CompletableFuture<Done> ended = new CompletableFuture<>();
    var failing =
        consumerSettings
            .withGroupId("assigned")
            .withListener(
                event -> {
                  failure.abort(new IllegalStateException("meant to fail"));
                  await(ended);
                });

    var consumer =
        Consumer.committablePartitionedSource(failing, Subscriptions.topics("assigned"))
            .via(failure.flow())
            .toMat(Sink.ignore(), Keep.both())
            .run(system);
    consumer.second().whenComplete((done, why) -> ended.complete(Done.getInstance()));

    await(consumer.first().isShutdown());
  }

  @Test
  void a_record_that_cannot_be_serialized_fails_the_source_even_if_only_the_flow_restarts() {
    TIDEMARK.createTopic("unwritable", 1);
    write("unwritable", 1);
    Serializer<String> failing = (topic, value) -> null;
    var settings = ProducerSettings.create(tidemark, failing, failing);

    var ended =
        Transactional.source(
                consumerSettings.withGroupId("unwritable"), Subscriptions.topics("unwritable"))
            .map(message -> message.produce(new ProducerRecord<String, String>("nowhere", "tea")))
            .watchTermination(Keep.right())
            .via(
                RestartFlow.onFailuresWithBackoff(
                    RestartSettings.create(Duration.ofMillis(10), Duration.ofMillis(10), 0),
                    () -> Transactional.flow(settings, "unwritable")))
            .to(Sink.ignore())
            .run(system);

    assertInstanceOf(
        SerializationException.class,
        assertThrows(CompletionException.class, () -> await(ended)).getCause());
  }

  @Test
  void a_gap_in_the_offsets_of_incoming_messages_fails_the_transactional_flow() {
    TIDEMARK.createTopic("overtaken", 1);
    write("overtaken", 3);

    var ended =
        Transactional.source(
                consumerSettings.withGroupId("overtaken"), Subscriptions.topics("overtaken"))
            .grouped(3)
            .mapConcat(all -> List.of(all.get(0), all.get(2)))
            .map(it -> it.<String, String>produce(List.of()))
            .via(Transactional.flow(producerSettings, "overtaken"))
            .take(2)
            .run(system);

    String message = assertThrows(CompletionException.class, () -> await(ended)).getMessage();
    assertTrue(message.contains("@2 does not follow"), message);
  }

  @Test
  @Tag("long")
  void a_record_whose_transaction_aborts_before_sending_its_offset_is_consumed_again() {
    TIDEMARK.createTopic("early", 1);
    TIDEMARK.createTopic("early-copies", 1);
    write("early", 3);
    var producer = Producer.create(producerSettings.withTransactionalId("early"));

    await(
        Consumer.restartOnFailures(
                RestartSettings.create(Duration.ofMillis(10), Duration.ofMillis(10), 0),
                () ->
                    Transactional.source(
                            consumerSettings.withGroupId("early"), Subscriptions.topics("early"))
                        .mapAsync(
                            1,
                            it ->
                                producer
                                    .transact(
                                        tx -> {
                                          if (seen.incrementAndGet() == 2) {
                                            throw new IllegalStateException("meant to fail");
                                          }
                                          tx.send(
                                              new ProducerRecord<>(
                                                  "early-copies", it.record().value()));
                                          tx.sendOffset(it.partitionOffset());
                                        })
                                    .thenApply(
                                        result ->
                                            result instanceof TransactionResult.Committed
                                                && it.record().offset() == 2)))
            .takeWhile(isAtEnd -> !isAtEnd)
            .run(system));

    assertEquals(List.of("1", "2", "3"), committed("early-copies"));
  }
}
