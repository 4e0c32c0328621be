package io.tidemark.projection;

import static io.tidemark.projection.Database.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.projection.MergeableOffset;
import akka.projection.Projection;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.javadsl.ProjectionManagement;
import akka.projection.jdbc.javadsl.JdbcHandler;
import akka.projection.jdbc.javadsl.JdbcProjection;
import akka.stream.javadsl.Sink;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.LogTruncationException;
import io.tidemark.client.OffsetOutOfRangeException;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TopicPartition;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.sql.PreparedStatement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TidemarkSourceProviderTest {
  @RegisterExtension private static final TidemarkTestKit TIDEMARK = Database.singleNode();

  private static final Database DATABASE = new Database();

  /** Each record that is handled is a row, so that what is handled twice is there twice. */
  private static final String READ_MODEL =
      "CREATE TABLE handled (id BIGINT GENERATED ALWAYS AS IDENTITY, topic VARCHAR, content VARCHAR)";

  private static ActorSystem<Void> system;

  @BeforeAll
  static void createTables() throws Exception {
    system = TIDEMARK.system();
    DATABASE.createTables(system, READ_MODEL);
  }

  @AfterAll
  static void closeDatabase() throws Exception {
    DATABASE.close();
  }

  private static void handle(Session session, ConsumerRecord<String, String> record)
      throws Exception {
    session.withConnection(
        connection -> {
          try (PreparedStatement insert =
              connection.prepareStatement("INSERT INTO handled (topic, content) VALUES (?, ?)")) {
            insert.setString(1, record.topic());
            insert.setString(2, record.value());
            return insert.executeUpdate();
          }
        });
  }

  private static final class One extends JdbcHandler<ConsumerRecord<String, String>, Session> {
    @Override
    public void process(Session session, ConsumerRecord<String, String> record) throws Exception {
      handle(session, record);
    }
  }

  /** Fails after all its writes when it is used the first times. */
  private static final class Group
      extends JdbcHandler<List<ConsumerRecord<String, String>>, Session> {
    private final AtomicInteger failures;

    Group(AtomicInteger failures) {
      this.failures = failures;
    }

    @Override
    public void process(Session session, List<ConsumerRecord<String, String>> records)
        throws Exception {
      for (ConsumerRecord<String, String> record : records) {
        handle(session, record);
      }
      if (failures.getAndDecrement() > 0) {
        throw new IllegalStateException("meant to fail");
      }
    }
  }

  private static TopicPartition first(String topic) {
    return new TopicPartition(topic, 0);
  }

  private static ProjectionId id(String topic) {
    return ProjectionId.of("test", first(topic).toString());
  }

  private static TidemarkSourceProvider<String, String> provider(String topic) {
    return TidemarkSourceProvider.create(
        ConsumerSettings.create(TIDEMARK.client(), Deserializer.string(), Deserializer.string()),
        first(topic));
  }

  private static ActorRef<ProjectionBehavior.Command> run(Projection<?> projection) {
    return system.systemActorOf(
        ProjectionBehavior.create(projection), "test-" + UUID.randomUUID(), Props.empty());
  }

  private static ActorRef<ProjectionBehavior.Command> runOneByOne(String topic) {
    return run(
        JdbcProjection.exactlyOnce(
            id(topic), provider(topic), DATABASE::session, One::new, system));
  }

  private static void write(String topic, int from, int to) throws Exception {
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));
    for (int i = from; i < to; i++) {
      producer.send(new ProducerRecord<>(topic, 0, null, Integer.toString(i)));
    }
    await(producer.close());
  }

  private static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  private static List<String> awaitHandled(String topic, int count) throws Exception {
    return DATABASE.await(
        "SELECT content FROM handled WHERE topic = '" + topic + "' ORDER BY id",
        rows -> rows.size() >= count);
  }

  private static String stored(String topic) throws Exception {
    return DATABASE
        .rows(
            "SELECT \"current_offset\" FROM \"akka_projection_offset_store\" WHERE"
                + " \"projection_name\" = 'test' AND \"projection_key\" = '"
                + first(topic)
                + "'")
        .get(0);
  }

  /** The first record for a projection with this offset. */
  private static ConsumerRecord<String, String> read(
      String topic, Optional<MergeableOffset<String>> stored) throws Exception {
    return await(
        provider(topic)
            .source(() -> CompletableFuture.completedFuture(stored))
            .thenCompose(source -> source.runWith(Sink.head(), system)));
  }

  private static ConsumerRecord<String, String> readBehind(String topic, long offset, int epoch)
      throws Exception {
    return read(topic, Optional.of(TidemarkSourceProvider.offset(first(topic), offset, epoch)));
  }

  private static <T> T failure(Class<T> type, String topic, long offset, int epoch) {
    ExecutionException thrown =
        assertThrows(ExecutionException.class, () -> readBehind(topic, offset, epoch));
    return assertInstanceOf(type, thrown.getCause());
  }

  record Deposit(long cents) implements Command<Long, Long> {}

  @Test
  void the_source_provider_reads_the_events_of_state_machines_from_their_topic() throws Exception {
    MachineType<Deposit, Long> type =
        MachineType.<Deposit, Long>of("account", 0L)
            .onCommand(Deposit.class, (sum, deposit, to) -> to.persist(deposit).thenReply(it -> it))
            .onEvent(Deposit.class, (sum, deposit) -> sum + deposit.cents())
            .withPartitions(1);
    MachineSet<?, Long> accounts = Machines.get(TIDEMARK.node(1)).init(type);
    accounts.refFor("ada").ask(new Deposit(5));
    await(accounts.refFor("ben").ask(new Deposit(7)));
    var bytes = Deserializer.byteBuffer();

    var records =
        TidemarkSourceProvider.create(
                ConsumerSettings.create(TIDEMARK.client(), bytes, bytes), first(type.topic()))
            .source(() -> CompletableFuture.completedFuture(Optional.empty()));

    assertEquals(
        List.of(new Deposit(5), new Deposit(7)),
        await(
            await(records)
                .mapConcat(it -> accounts.eventOf(it.value(), it.headers()).stream().toList())
                .take(2)
                .runWith(Sink.seq(), system)));
  }

  @Test
  void a_projection_resumes_after_its_stored_offset() throws Exception {
    TIDEMARK.createTopic("resumed", 1);
    write("resumed", 0, 10);
    ActorRef<ProjectionBehavior.Command> projection = runOneByOne("resumed");
    awaitHandled("resumed", 10);
    projection.tell(ProjectionBehavior.stopMessage());
    ConsumerRecord<String, String> first = read("resumed", Optional.empty());
    assertEquals("9@" + first.leaderEpoch() + "/" + first.topicId(), stored("resumed"));

    write("resumed", 10, 20);
    runOneByOne("resumed");

    assertEquals(numbers(0, 20), awaitHandled("resumed", 20));
  }

  @Test
  void
      a_grouped_handler_that_fails_after_its_database_writes_still_applies_each_record_exactly_once()
          throws Exception {
    TIDEMARK.createTopic("grouped", 1);
    write("grouped", 0, 50);
    AtomicInteger failures = new AtomicInteger(3);

    run(
        JdbcProjection.groupedWithin(
                id("grouped"),
                provider("grouped"),
                DATABASE::session,
                () -> new Group(failures),
                system)
            .withGroup(7, Duration.ofMillis(50)));

    assertEquals(numbers(0, 50), awaitHandled("grouped", 50));
    assertThat(failures.get()).isLessThan(0);
  }

  @Test
  void a_projection_resumes_at_the_offset_that_an_operator_sets_or_clears() throws Exception {
    TIDEMARK.createTopic("managed", 1);
    write("managed", 0, 10);
    runOneByOne("managed");
    awaitHandled("managed", 10);
    ProjectionManagement management = ProjectionManagement.get(system);

    await(
        management.updateOffset(
            id("managed"), TidemarkSourceProvider.offset(first("managed"), 6, -1)));
    awaitHandled("managed", 13);
    await(management.clearOffset(id("managed")));

    List<String> expected =
        Stream.of(numbers(0, 10), numbers(7, 10), numbers(0, 10)).flatMap(List::stream).toList();
    assertEquals(expected, awaitHandled("managed", 23));
  }

  @Test
  @Tag("long")
  void a_stored_offset_beyond_the_end_of_its_leader_epoch_fails_with_a_log_truncation_exception()
      throws Exception {
    TIDEMARK.createTopic("replaced", 1);
    write("replaced", 0, 3);
    int epoch = read("replaced", Optional.empty()).leaderEpoch();
    TIDEMARK.kill(1);
    TIDEMARK.restart(1);
    write("replaced", 3, 6);

    ConsumerRecord<String, String> firstOfTheNext = readBehind("replaced", 2, epoch);
    assertEquals("3", firstOfTheNext.value());
    assertThat(firstOfTheNext.leaderEpoch()).isGreaterThan(epoch);
    assertEquals("5", readBehind("replaced", 4, firstOfTheNext.leaderEpoch()).value());
    assertEquals("5", readBehind("replaced", 4, -1).value());
    assertEquals(3, failure(LogTruncationException.class, "replaced", 4, epoch).divergesAt());
  }

  @Test
  void deleted_records_fail_the_projection_instead_of_being_skipped() throws Exception {
    TIDEMARK.createTopic("gone", 1);
    write("gone", 0, 10);
    await(TIDEMARK.client().admin().deleteRecords("gone", 0, 8));

    assertEquals("8", read("gone", Optional.empty()).value());
    assertEquals("8", readBehind("gone", 7, -1).value());
    assertEquals(4, failure(OffsetOutOfRangeException.class, "gone", 3, -1).offset());
  }

  @Test
  void an_offset_from_a_deleted_topic_fails_instead_of_skipping_records_of_the_recreated_topic()
      throws Exception {
    TIDEMARK.createTopic("again", 1);
    write("again", 0, 1);
    var stored = provider("again").extractOffset(read("again", Optional.empty()));
    await(TIDEMARK.client().admin().deleteTopic("again"));
    TIDEMARK.createTopic("again", 1);
    write("again", 0, 3);

    Exception failure = assertThrows(Exception.class, () -> read("again", Optional.of(stored)));

    assertTrue(failure.getMessage().contains("created again"), failure.getMessage());
  }

  @Test
  @Tag("long")
  void the_creation_time_of_an_envelope_is_the_record_timestamp() throws Exception {
    TIDEMARK.createTopic("timed", 1);
    write("timed", 0, 1);

    ConsumerRecord<String, String> record = read("timed", Optional.empty());

    assertEquals(record.timestamp(), provider("timed").extractCreationTime(record));
  }

  @Test
  @Tag("long")
  void a_projection_resumes_if_only_a_transaction_marker_after_its_offset_was_deleted()
      throws Exception {
    TIDEMARK.createTopic("marked", 1);
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string())
                .withTransactionalId("marked"));
    await(producer.transact(tx -> tx.send(new ProducerRecord<>("marked", "first"))));
    await(producer.transact(tx -> tx.send(new ProducerRecord<>("marked", "second"))));
    var stored = provider("marked").extractOffset(read("marked", Optional.empty()));

    await(TIDEMARK.client().admin().deleteRecords("marked", 0, 2));

    assertEquals("second", read("marked", Optional.of(stored)).value());
  }
}
