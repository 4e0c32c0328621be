package io.tidemark.testkit;

import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.Done;
import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.RestartSettings;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.ActorConsumer;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.PartitionEvent;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscription;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.client.Transactional;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where consumers begin and resume, so that they neither skip nor repeat records in silence. */
@Tag("long")
class ConsumerPositionsTest {
  @RegisterExtension static final TidemarkTestKit KIT = TidemarkTestKit.singleNode();

  /** The ways in which a consumer commits its offsets. */
  enum Commits {
    DIRECTLY,
    BY_COMMITTER,
    IN_TRANSACTIONS,
    FOR_ASSIGNED_PARTITION
  }

  private final String name = UUID.randomUUID().toString();
  private final TopicPartition partition = new TopicPartition(name, 0);
  private final List<Integer> received = new CopyOnWriteArrayList<>();

  private ConsumerSettings<String, Integer> numbers() {
    return ConsumerSettings.create(
            KIT.client(),
            Deserializer.string(),
            (topic, data) -> Integer.valueOf(Deserializer.string().deserialize(topic, data)))
        .withGroupId(name);
  }

  private static ProducerSettings<String, String> producing() {
    return ProducerSettings.create(KIT.client(), Serializer.string(), Serializer.string());
  }

  private ProducerRecord<String, String> recordOf(int toPartition, long timestamp, String value) {
    return new ProducerRecord<>(name, toPartition, timestamp, null, value, List.of());
  }

  private void write(int toPartition, long timestamp, String... values) {
    var producer = Producer.create(producing());
    for (String value : values) {
      await(producer.send(recordOf(toPartition, timestamp, value)));
    }
    await(producer.close());
  }

  private void write(String... values) {
    write(0, ProducerRecord.SEND_TIME, values);
  }

  private <T> T receive(Integer value, T result) {
    received.add(value);
    return result;
  }

  private Source<Done, Consumer.Control> stream(
      Commits commits, ConsumerSettings<String, Integer> settings) {
    Subscription subscription =
        commits == Commits.FOR_ASSIGNED_PARTITION
            ? Subscriptions.assignment(partition, new StartPosition.Uncommitted())
            : Subscriptions.topics(name);
    if (commits == Commits.IN_TRANSACTIONS) {
      return Transactional.source(settings, subscription)
          .map(it -> receive(it.record().value(), it.<String, String>produce(List.of())))
          .via(Transactional.flow(producing(), name))
          .map(committed -> Done.getInstance());
    }
    var offsets =
        Consumer.committableSource(settings, subscription)
            .map(it -> receive(it.record().value(), it.committableOffset()));
    return commits == Commits.DIRECTLY
        ? offsets.mapAsync(1, offset -> offset.commit())
        : offsets.via(Committer.flow(CommitterSettings.create(KIT.client())));
  }

  private static Consumer.DrainingControl<Done> run(Source<Done, Consumer.Control> stream) {
    return stream.toMat(Sink.ignore(), Consumer::createDrainingControl).run(KIT.system());
  }

  private static void awaitUntil(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).ignoreExceptions().until(condition);
  }

  private void awaitReceived(Integer... values) {
    awaitUntil(() -> received.size() >= values.length);
    assertThat(received).containsExactly(values);
  }

  private long committed() {
    return await(KIT.client().admin().describeGroup(name)).partitions().get(partition).committed();
  }

  @ParameterizedTest
  @EnumSource
  void a_group_fails_at_deleted_records_until_the_gap_is_accepted(Commits commits) {
    KIT.createTopic(name, 1);
    write("1");
    var first = run(stream(commits, numbers()));
    awaitReceived(1);
    await(first.drainAndShutdown());
    write("2", "3");
    await(KIT.client().admin().deleteRecords(name, 0, 2));

    var failing = run(stream(commits, numbers()));
    assertThatThrownBy(() -> await(failing.streamCompletion()))
        .hasStackTraceContaining("deleted the unread records before offset 2")
        .hasStackTraceContaining("acceptLostPositions");
    var backoff = RestartSettings.create(Duration.ofSeconds(1), Duration.ofSeconds(2), 0.2);
    var restarting = run(Consumer.restartOnFailures(backoff, () -> stream(commits, numbers())));

    assertThat(await(KIT.client().admin().acceptLostPositions(name)))
        .isEqualTo(Map.of(partition, 2L));
    awaitReceived(1, 3);
    await(restarting.drainAndShutdown());
  }

  @Test
  void accepting_lost_positions_keeps_the_offsets_that_are_still_in_the_log() {
    KIT.createTopic(name, 2);
    write("1", "2");
    write(1, ProducerRecord.SEND_TIME, "1", "2");
    var admin = KIT.client().admin();
    var intact = new TopicPartition(name, 1);
    await(admin.setGroupOffsets(name, Map.of(partition, 0L, intact, 1L)));
    await(admin.deleteRecords(name, 0, 1));

    assertThat(await(admin.acceptLostPositions(name))).isEqualTo(Map.of(partition, 1L));

    assertThat(await(admin.describeGroup(name)).partitions().get(intact).committed()).isEqualTo(1);
  }

  @Test
  void a_group_notices_deleted_records_in_a_partition_that_was_empty_while_it_ran() {
    KIT.createTopic(name, 1);
    var first = run(stream(Commits.BY_COMMITTER, numbers()));
    awaitUntil(() -> committed() == 0);
    await(first.drainAndShutdown());
    write("1", "2");
    await(KIT.client().admin().deleteRecords(name, 0, 1));

    var second = run(stream(Commits.BY_COMMITTER, numbers()));

    assertThatThrownBy(() -> await(second.streamCompletion()))
        .hasStackTraceContaining("acceptLostPositions");
  }

  @ParameterizedTest
  @EnumSource(names = {"EARLIEST", "LATEST"})
  void a_group_with_an_explicit_offset_reset_skips_deleted_records(OffsetReset policy) {
    KIT.createTopic(name, 1);
    write("1", "2");
    await(KIT.client().admin().setGroupOffsets(name, Map.of(partition, 0L)));
    await(KIT.client().admin().deleteRecords(name, 0, 1));

    var running = run(stream(Commits.BY_COMMITTER, numbers().withOffsetReset(policy)));

    awaitReceived(2);
    await(running.drainAndShutdown());
  }

  @Test
  void a_plain_source_begins_at_the_log_start_and_fails_if_its_topic_is_created_again() {
    KIT.createTopic(name, 1);
    write("1", "2");
    await(KIT.client().admin().deleteRecords(name, 0, 1));
    var ended =
        Consumer.plainSource(numbers(), Subscriptions.assignmentFromEarliest(partition))
            .runForeach(it -> received.add(it.value()), KIT.system());
    awaitReceived(2);

    await(KIT.client().admin().deleteTopic(name));
    KIT.createTopic(name, 1);

    assertThatThrownBy(() -> await(ended)).hasStackTraceContaining("deleted and created again");
  }

  @ParameterizedTest
  @EnumSource
  void bad_records_at_the_end_are_committed_and_get_one_dead_letter_each(Commits commits) {
    String deadLetters = name + "-dead";
    KIT.createTopic(name, 1);
    KIT.createTopic(deadLetters, 1);
    var settings = numbers().withDeadLetterTopic(deadLetters);
    var deadLetterReader = await(KIT.client().reader(deadLetters, 0));
    write("bad");
    var running = run(stream(commits, settings));
    awaitUntil(() -> committed() == 1);

    write("1", "bad");
    awaitUntil(() -> await(deadLetterReader.latest()) == 2);
    await(running.drainAndShutdown());

    assertThat(committed()).isEqualTo(3);
    assertThat(received).containsExactly(1);
    await(deadLetterReader.stop());
  }

  @ParameterizedTest
  @EnumSource
  void a_consumer_that_is_stopped_while_it_writes_a_dead_letter_commits_past_the_bad_record(
      Commits commits) {
    String deadLetters = name + "-dead";
    KIT.createTopic(name, 1);
    write("1", "bad");
    var stream = stream(commits, numbers().withDeadLetterTopic(deadLetters));
    var running =
        LoggingTestKit.warn("Sending a record to dead-letter topic " + deadLetters)
            .expect(KIT.system(), () -> run(stream));

    await(running.control().stop());
    // The dead letter has been waiting for its topic.
    KIT.createTopic(deadLetters, 1);
    await(running.drainAndShutdown());

    assertThat(committed()).isEqualTo(2);
  }

  @Test
  void a_skipped_record_is_not_committed_while_an_earlier_record_is_unfinished() {
    KIT.createTopic(name, 1);
    write("bad", "1", "bad", "2");
    var settings =
        numbers()
            .withBadRecords(ConsumerSettings.BadRecords.SKIP)
            .withDrainTimeout(Duration.ofMillis(500));
    var control =
        Consumer.committableSource(settings, Subscriptions.topics(name))
            .to(Sink.foreach(it -> received.add(it.record().value())))
            .run(KIT.system());
    awaitReceived(1, 2);

    await(control.shutdown());

    assertThat(committed()).isEqualTo(1);
  }

  /** Writes a record in a transaction that stays open until {@code end} completes. */
  private CompletionStage<?> openTransaction(long timestamp, CompletableFuture<Done> end) {
    var producer = Producer.create(producing().withTransactionalId(name));
    var written = new CompletableFuture<Done>();
    var result =
        producer.transactAsync(
            transaction ->
                transaction
                    .send(recordOf(0, timestamp, "0"))
                    .thenRun(() -> written.complete(Done.getInstance()))
                    .thenCompose(done -> end));
    await(written);
    return result.thenCompose(ended -> producer.close());
  }

  @Test
  void a_group_commits_past_an_aborted_transaction_at_the_end() {
    KIT.createTopic(name, 1);
    write("1");
    var running = run(stream(Commits.BY_COMMITTER, numbers()));
    awaitReceived(1);

    await(
        openTransaction(
            ProducerRecord.SEND_TIME,
            CompletableFuture.failedFuture(new IllegalStateException("abort"))));

    awaitUntil(() -> committed() == 3);
    await(running.drainAndShutdown());
  }

  @Test
  void an_actor_that_replays_from_a_time_gets_no_older_record_from_behind_an_open_transaction() {
    KIT.createTopic(name, 1);
    long start = System.currentTimeMillis() - 60_000;
    var end = new CompletableFuture<Done>();
    var transaction = openTransaction(start - 2, end);
    write(0, start - 1, "1");
    write(0, start, "2");
    Behavior<PartitionEvent<String, Integer>> actor =
        Behaviors.receiveMessage(
            event -> {
              if (event instanceof PartitionEvent.Received<String, Integer> it) {
                received.add(it.record().value());
                return Behaviors.stopped();
              }
              end.complete(Done.getInstance());
              return Behaviors.same();
            });

    var since = new StartPosition.Since(Instant.ofEpochMilli(start));
    KIT.system()
        .systemActorOf(
            ActorConsumer.consume(numbers(), partition, since, event -> event, actor),
            name,
            Props.empty());

    await(transaction);
    awaitReceived(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_group_with_latest_gets_all_records_of_a_topic_that_is_created_or_created_again(
      boolean commits) {
    var latest = numbers().withOffsetReset(OffsetReset.LATEST);
    var running =
        commits
            ? run(stream(Commits.DIRECTLY, latest))
            : run(
                Consumer.plainSource(latest, Subscriptions.topics(name))
                    .map(it -> receive(it.value(), Done.getInstance())));
    awaitMember();

    KIT.createTopic(name, 1);
    write("1", "2");
    awaitReceived(1, 2);
    await(KIT.client().admin().deleteTopic(name));
    KIT.createTopic(name, 1);
    write("3", "4");

    awaitReceived(1, 2, 3, 4);
    await(running.drainAndShutdown());
  }

  private void awaitMember() {
    awaitUntil(() -> !await(KIT.client().admin().describeGroup(name)).members().isEmpty());
  }

  @Test
  void a_group_with_latest_gets_all_records_of_a_topic_that_appears_between_two_of_its_runs() {
    var stream = stream(Commits.DIRECTLY, numbers().withOffsetReset(OffsetReset.LATEST));
    var first = run(stream);
    awaitMember();
    await(first.drainAndShutdown());
    KIT.createTopic(name, 1);
    write("1", "2");

    var second = run(stream);

    awaitReceived(1, 2);
    await(second.drainAndShutdown());
  }
}
