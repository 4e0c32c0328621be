package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.actor.ActorRefWithCell;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.Props;
import akka.actor.typed.SupervisorStrategy;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Sink;
import io.tidemark.client.ActorConsumer;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.ConsumerSettings.BadRecords;
import io.tidemark.client.NewTopic;
import io.tidemark.client.PartitionEvent.CaughtUp;
import io.tidemark.client.PartitionEvent.PositionLost;
import io.tidemark.client.PartitionEvent.Reason;
import io.tidemark.client.PartitionEvent.Received;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class ActorConsumerTest {
  @RegisterExtension private static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode();

  private final TidemarkClient client = TIDEMARK.client();
  private final TopicPartition partition = new TopicPartition("orders-" + UUID.randomUUID(), 0);
  private final ConsumerSettings<String, String> settings =
      ConsumerSettings.create(client, Deserializer.string(), Deserializer.string());
  private final Producer<String, String> producer =
      Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
  private final TestProbe<Object> probe = TestProbe.create(TIDEMARK.system());

  @BeforeEach
  void createTopic() {
    await(client.admin().createTopic(NewTopic.of(partition.topic(), 1)));
  }

  private void write(String... values) {
    for (String value : values) {
      await(producer.send(new ProducerRecord<>(partition.topic(), "key", value)));
    }
  }

  private ActorRef<Object> spawn(Behavior<Object> behavior) {
    return TIDEMARK.system().systemActorOf(behavior, "actor-" + UUID.randomUUID(), Props.empty());
  }

  /** Runs the tasks that it gets, and passes all other messages to the probe. */
  private Behavior<Object> forwarding() {
    // Unlike receiveMessage, the builder ignores the signal for a failed message adapter.
    return Behaviors.receive(Object.class)
        .onAnyMessage(
            message -> {
              if (message instanceof Runnable task) {
                task.run();
              } else {
                probe.ref().tell(message);
              }
              return Behaviors.same();
            })
        .build();
  }

  private Behavior<Object> consuming(StartPosition start, Behavior<Object> behavior) {
    return ActorConsumer.consume(settings, partition, start, event -> event, behavior);
  }

  /** Reports why it has lost its position, and then continues at the earliest record. */
  private Behavior<Object> resumingAtEarliest(StartPosition start) {
    return ActorConsumer.consume(
        settings,
        partition,
        start,
        event -> {
          if (event instanceof PositionLost<String, String> lost) {
            lost.resumeFrom(new StartPosition.Earliest());
            return lost.reason();
          }
          return event;
        },
        forwarding());
  }

  private Received<?, ?> expectRecord(String value) {
    Received<?, ?> received = probe.expectMessageClass(Received.class);
    assertThat(received.record().value()).isEqualTo(value);
    return received;
  }

  /** Takes these records, and returns the position after the last one. */
  private StartPosition.At take(String... values) {
    Received<?, ?> last = null;
    for (String value : values) {
      last = expectRecord(value);
      last.requestNext();
    }
    return last.record().nextPosition();
  }

  /** Reads the whole partition with an actor that then stops, and returns its position. */
  private StartPosition.At readAndStop(String... values) {
    write(values);
    ActorRef<Object> actor = spawn(consuming(StartPosition.BEGINNING, forwarding()));
    StartPosition.At position = take(values);
    probe.expectMessage(new CaughtUp<>());
    actor.tell((Runnable) ActorConsumerTest::fail);
    probe.expectTerminated(actor);
    return position;
  }

  private static void fail() {
    throw new IllegalStateException("This failure is part of the test");
  }

  @Test
  void an_actor_gets_one_record_at_a_time_and_learns_when_it_has_caught_up() {
    write("a", "b");
    ActorRef<Object> actor = spawn(consuming(StartPosition.BEGINNING, forwarding()));

    Received<?, ?> first = expectRecord("a");
    write("c");
    actor.tell("a query");
    probe.expectMessage("a query");
    first.requestNext();

    take("b");
    probe.expectMessage(new CaughtUp<>());
    take("c");
  }

  @Test
  void an_actor_on_an_empty_partition_has_caught_up_at_once() {
    spawn(consuming(new StartPosition.Earliest(), forwarding()));

    probe.expectMessage(new CaughtUp<>());
    write("a");
    take("a");
  }

  @Test
  void an_actor_resumes_after_a_position_that_was_stored_as_json() throws Exception {
    var stored = Serializer.json(StartPosition.At.class).serialize("state", readAndStop("a", "b"));
    write("c");

    StartPosition position = Deserializer.json(StartPosition.At.class).deserialize("state", stored);
    spawn(consuming(position, forwarding()));

    take("c");
    probe.expectMessage(new CaughtUp<>());
  }

  @Test
  void a_restarted_actor_does_not_get_the_record_that_was_in_the_mailbox_of_its_predecessor() {
    write("a", "b", "c");
    ActorRef<Object> actor =
        spawn(
            Behaviors.supervise(consuming(StartPosition.BEGINNING, forwarding()))
                .onFailure(SupervisorStrategy.restart()));
    Received<?, ?> first = expectRecord("a");

    actor.tell(
        (Runnable)
            () -> {
              first.requestNext();
              Awaitility.await().until(() -> hasMessages(actor));
              fail();
            });

    take("a", "b", "c");
    probe.expectMessage(new CaughtUp<>());
  }

  private static boolean hasMessages(ActorRef<Object> actor) {
    return ((ActorRefWithCell) Adapter.toClassic(actor)).underlying().hasMessages();
  }

  private static Behavior<Object> supervised(
      Behavior<Object> behavior, SupervisorStrategy strategy) {
    // A supervisor for all Throwables would replace the one that stops a top-level actor.
    return Behaviors.supervise(behavior).onFailure(Exception.class, strategy);
  }

  static List<SupervisorStrategy> restarts() {
    Duration backoff = Duration.ofMillis(1);
    return List.of(
        SupervisorStrategy.restart(),
        SupervisorStrategy.restart().withStopChildren(false),
        SupervisorStrategy.restartWithBackoff(backoff, backoff, 0).withStopChildren(false));
  }

  @ParameterizedTest
  @MethodSource("restarts")
  void an_actor_that_is_restarted_inside_of_the_consumer_fails_instead_of_skipping_records(
      SupervisorStrategy restart) {
    write("a", "b");
    ActorRef<Object> actor =
        spawn(consuming(StartPosition.BEGINNING, supervised(forwarding(), restart)));
    Received<?, ?> first = expectRecord("a");

    actor.tell(
        (Runnable)
            () -> {
              first.requestNext();
              fail();
            });
    actor.tell("a query that the empty state must not answer");

    probe.expectTerminated(actor);
  }

  @Test
  void
      a_supervisor_that_the_actor_adds_later_is_noticed_and_an_outer_one_starts_from_the_beginning() {
    write("a");
    Behavior<Object> supervisedLater =
        Behaviors.receiveMessage(
            first -> {
              probe.ref().tell(first);
              return supervised(forwarding(), SupervisorStrategy.restart().withStopChildren(false));
            });
    ActorRef<Object> actor =
        spawn(
            Behaviors.supervise(consuming(StartPosition.BEGINNING, supervisedLater))
                .onFailure(IllegalStateException.class, SupervisorStrategy.restart()));
    expectRecord("a");

    actor.tell((Runnable) ActorConsumerTest::fail);

    take("a");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_resumed_actor_continues_if_it_has_requested_the_next_record_and_otherwise_ends(
      boolean isInside) {
    write("a");
    SupervisorStrategy resume = SupervisorStrategy.resume();
    ActorRef<Object> actor =
        spawn(
            isInside
                ? consuming(StartPosition.BEGINNING, supervised(forwarding(), resume))
                : supervised(consuming(StartPosition.BEGINNING, forwarding()), resume));
    take("a");
    probe.expectMessage(new CaughtUp<>());

    actor.tell((Runnable) ActorConsumerTest::fail);
    write("b");
    expectRecord("b");

    actor.tell((Runnable) ActorConsumerTest::fail);
    probe.expectTerminated(actor);
  }

  @Test
  void an_actor_is_stopped_if_its_supervisor_resumes_it_after_consuming_has_failed() {
    write("five");
    var numbers =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.json(Long.class));
    var consuming =
        ActorConsumer.consume(
            numbers, partition, StartPosition.BEGINNING, event -> event, forwarding());
    var loading = ActorConsumer.load(numbers, partition, values -> forwarding());

    probe.expectTerminated(spawn(supervised(consuming, SupervisorStrategy.resume())));
    probe.expectTerminated(spawn(supervised(loading, SupervisorStrategy.resume())));
  }

  @Test
  void an_actor_is_told_that_its_topic_was_created_again_while_it_was_away() {
    StartPosition.At position = readAndStop("old-1", "old-2");
    await(client.admin().deleteTopic(partition.topic()));
    createTopic();
    // The new topic ends just at the old position, where the actor must not count as caught up.
    write("a", "b");

    spawn(resumingAtEarliest(position));

    probe.expectMessage(Reason.TOPIC_RECREATED);
    take("a", "b");
    probe.expectMessage(new CaughtUp<>());
  }

  @Test
  void an_actor_is_told_that_its_topic_was_created_again_while_it_was_reading() {
    write("old");
    spawn(resumingAtEarliest(StartPosition.BEGINNING));
    take("old");
    probe.expectMessage(new CaughtUp<>());

    await(client.admin().deleteTopic(partition.topic()));
    createTopic();
    write("a", "b");

    probe.expectMessage(Reason.TOPIC_RECREATED);
    // The actor may resume before a write, so CaughtUp can precede either record.
    List<Object> values = new ArrayList<>();
    while (values.size() < 2) {
      if (probe.receiveMessage() instanceof Received<?, ?> received) {
        values.add(received.record().value());
        received.requestNext();
      }
    }
    assertThat(values).containsExactly("a", "b");
  }

  @Test
  void an_actor_is_told_that_the_records_after_its_position_have_been_deleted() {
    StartPosition.At position = readAndStop("a");
    write("b", "c");
    await(client.admin().deleteRecords(partition.topic(), 0, 2));

    spawn(resumingAtEarliest(position));

    probe.expectMessage(Reason.RECORDS_DELETED);
    take("c");
  }

  @Test
  void an_actor_is_told_that_the_log_has_diverged_if_it_lacks_records_that_the_actor_has_read() {
    StartPosition.At end = readAndStop("a");

    spawn(resumingAtEarliest(new StartPosition.At(5, end.lastEpoch(), end.topicId())));

    probe.expectMessage(Reason.LOG_DIVERGED);
    take("a");
  }

  @Test
  void an_actor_that_ignores_its_lost_position_fails() {
    write("a", "b");
    await(client.admin().deleteRecords(partition.topic(), 0, 1));

    ActorRef<Object> actor = spawn(consuming(StartPosition.BEGINNING, forwarding()));

    probe.expectMessageClass(PositionLost.class);
    probe.expectTerminated(actor);
  }

  @Test
  void an_actor_fails_at_a_record_that_cannot_be_deserialized() {
    write("five");
    var numbers =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.json(Long.class));

    probe.expectTerminated(
        spawn(
            ActorConsumer.consume(
                numbers, partition, StartPosition.BEGINNING, event -> event, forwarding())));
  }

  @Test
  void a_stream_that_resumes_at_a_position_fails_instead_of_applying_its_offset_reset() {
    StartPosition.At position = readAndStop("a");
    write("b", "c");
    await(client.admin().deleteRecords(partition.topic(), 0, 2));

    var first =
        Consumer.plainSource(settings, Subscriptions.assignment(partition, position))
            .runWith(Sink.head(), TIDEMARK.system());

    assertThatThrownBy(() -> await(first)).hasStackTraceContaining("has no offset 1");
  }

  @Test
  void an_actor_fails_if_it_cannot_load_its_state() {
    write("five");
    var numbers =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.json(Long.class));

    probe.expectTerminated(spawn(ActorConsumer.load(numbers, partition, values -> forwarding())));
  }

  @ParameterizedTest
  @ValueSource(strings = {"stop", "fail"})
  void an_actor_that_ends_at_a_message_that_was_stashed_during_the_load_gets_its_stop_signal(
      String message) {
    Behavior<Object> loaded =
        Behaviors.receive(Object.class)
            .onMessageEquals("stop", Behaviors::stopped)
            .onMessageEquals(
                "fail",
                () -> {
                  fail();
                  return Behaviors.same();
                })
            .onSignal(
                PostStop.class,
                signal -> {
                  probe.ref().tell("stopped");
                  return Behaviors.same();
                })
            .build();

    ActorRef<Object> actor = spawn(ActorConsumer.load(settings, partition, values -> loaded));
    actor.tell(message);

    probe.expectMessage("stopped");
    probe.expectTerminated(actor);
  }

  @Test
  void loading_yields_the_latest_values_and_then_delivers_the_stashed_messages() {
    write("a", "b");
    await(producer.send(new ProducerRecord<>(partition.topic(), "gone", "c")));
    await(producer.send(new ProducerRecord<>(partition.topic(), "gone", null)));

    spawn(
            ActorConsumer.load(
                settings,
                partition,
                values -> {
                  probe.ref().tell(values);
                  return forwarding();
                }))
        .tell("a query");

    probe.expectMessage(Map.of("key", "b"));
    probe.expectMessage("a query");
  }

  /** Writes the numbers from 0 on, mostly in one batch, with a text in place of one number. */
  private void writeNumbers(int count, int badIndex) {
    for (int i = 0; i < count; i++) {
      producer.send(new ProducerRecord<>(partition.topic(), "key", i == badIndex ? "bad" : "" + i));
    }
    await(producer.flush());
  }

  private ActorRef<Object> spawnReaderOfNumbers(BadRecords badRecords) {
    var numbers =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.json(Integer.class))
            .withBadRecords(badRecords);
    return spawn(
        ActorConsumer.consume(
            numbers, partition, StartPosition.BEGINNING, event -> event, forwarding()));
  }

  /** Takes the numbers of a range, and asks twice for the record after each. */
  private void takeNumbers(int from, int until) {
    for (int i = from; i < until; i++) {
      Received<?, ?> received = probe.expectMessageClass(Received.class);
      assertThat(received.record().value()).isEqualTo(i);
      received.requestNext();
      received.requestNext();
    }
  }

  @Test
  void a_bad_record_fails_the_actor_only_after_it_has_taken_all_earlier_records() {
    writeNumbers(2_000, /* badIndex= */ 1_500);
    ActorRef<Object> actor = spawnReaderOfNumbers(BadRecords.STOP);

    takeNumbers(0, 1_500);

    probe.expectTerminated(actor);
  }

  @Test
  void a_backlog_arrives_in_order_around_a_skipped_record_and_before_caught_up() {
    writeNumbers(2_500, /* badIndex= */ 700);
    spawnReaderOfNumbers(BadRecords.SKIP);

    takeNumbers(0, 700);
    takeNumbers(701, 2_500);

    probe.expectMessage(new CaughtUp<>());
  }

  @Test
  void a_repeated_request_does_not_release_a_second_record_of_the_same_batch() {
    writeNumbers(10, /* badIndex= */ -1);
    ActorRef<Object> actor = spawnReaderOfNumbers(BadRecords.STOP);
    takeNumbers(0, 3);
    probe.expectMessageClass(Received.class);

    actor.tell("a query");

    probe.expectMessage("a query");
  }
}
