package io.tidemark.testkit;

import static io.tidemark.testkit.NumberedRecords.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import akka.actor.typed.ActorSystem;
import akka.stream.ActorAttributes;
import akka.stream.Supervision;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.client.CommittableMessage;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.Consumer.DrainingControl;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.ConsumerSettings.BadRecords;
import io.tidemark.client.GroupDescription;
import io.tidemark.client.GroupDescription.Progress;
import io.tidemark.client.StartPosition;
import io.tidemark.client.Subscription;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicException;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.PartitionDescription;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.serialization.Deserializer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Groups of consumers on real nodes, which stop and start again. */
@Tag("long")
class ConsumerGroupClusterTest {
  private static final int PARTITIONS = 6;

  @TempDir private static Path dir;
  private static LocalCluster cluster;
  private static ActorSystem<Void> system;
  private static int tests;

  /** Each test has its own topic and group. */
  private final String topic = "orders-" + ++tests;

  private final String group = "billing-" + tests;

  @BeforeAll
  static void startCluster() {
    cluster = new LocalCluster(dir);
    system = cluster.clientSystem();
  }

  @AfterAll
  static void stopCluster() {
    cluster.close();
  }

  private ConsumerSettings<ByteBuffer, Integer> settings() {
    return ConsumerSettings.create(
            cluster.client(), Deserializer.byteBuffer(), (from, data) -> data.getInt())
        .withGroupId(group)
        .withHeartbeatInterval(Duration.ofMillis(200))
        .withSessionTimeout(Duration.ofSeconds(6));
  }

  private CommitterSettings committer() {
    return CommitterSettings.create(cluster.client()).withMaxInterval(Duration.ofMillis(100));
  }

  /** A member of the group that takes note of what it has done before it is committed. */
  private final class Worker {
    private final Set<Integer> seen = new ConcurrentSkipListSet<>();
    private final Set<TopicPartition> partitions = ConcurrentHashMap.newKeySet();
    private final DrainingControl<Done> control;

    Worker(Set<Integer> done) {
      control =
          Consumer.committableSource(settings(), Subscriptions.topics(topic))
              .map(
                  message -> {
                    ConsumerRecord<ByteBuffer, Integer> record = message.record();
                    seen.add(record.value());
                    done.add(record.value());
                    partitions.add(new TopicPartition(record.topic(), record.partition()));
                    return message.committableOffset();
                  })
              .toMat(Committer.sink(committer()), Consumer::createDrainingControl)
              .run(system);
    }

    void end() {
      await(control.drainAndShutdown());
    }
  }

  private static Set<Integer> numbers(int count) {
    Set<Integer> all = new TreeSet<>();
    for (int i = 0; i < count; i++) {
      all.add(i);
    }
    return all;
  }

  private void awaitDone(Set<Integer> done, int count) {
    cluster.awaitAssert(
        () -> {
          Set<Integer> missing = numbers(count);
          missing.removeAll(done);
          assertEquals(Set.of(), missing, "not consumed");
        });
  }

  @Test
  void partitions_are_rebalanced_without_losing_records_when_members_join_and_leave() {
    NumberedRecords records = cluster.createTopic(topic, PARTITIONS);
    Set<Integer> done = new ConcurrentSkipListSet<>();
    Worker first = new Worker(done);
    await(records.write(600));
    awaitDone(done, 600);
    assertEquals(PARTITIONS, first.partitions.size());

    Worker second = new Worker(done);
    Worker third = new Worker(done);
    cluster.awaitAssert(
        () -> {
          // The third member has three partitions for a while if it joins before the second.
          first.partitions.clear();
          third.partitions.clear();
          int before = records.acknowledged();
          await(records.write(120));
          awaitDone(done, before + 120);
          assertEquals(2, first.partitions.size());
          assertEquals(2, third.partitions.size());
        });

    second.end();
    third.end();
    int before = records.acknowledged();
    await(records.write(600));
    awaitDone(done, before + 600);
    first.end();
    GroupDescription ended = await(cluster.client().admin().describeGroup(group));
    assertEquals(
        records.acknowledged(),
        ended.partitions().values().stream().mapToLong(Progress::committed).sum());
    assertEquals(0, ended.lag());
  }

  @Test
  void a_group_resumes_at_its_offsets_when_its_coordinator_node_is_stopped() {
    NumberedRecords records = cluster.createTopic(topic, PARTITIONS);
    Set<Integer> done = new ConcurrentSkipListSet<>();
    Worker first = new Worker(done);
    Worker second = new Worker(done);
    await(records.write(600));
    awaitDone(done, 600);

    List<Integer> alone = new CopyOnWriteArrayList<>();
    TopicPartition partition = new TopicPartition(topic, 0);
    Consumer.Control reader =
        Consumer.plainSource(settings(), Subscriptions.assignmentFromEarliest(partition))
            .toMat(Sink.foreach(record -> alone.add(record.value())), Keep.left())
            .run(system);
    int stopped = coordinator();
    cluster.stop(stopped);
    await(records.write(600));
    awaitDone(done, 1_200);
    first.end();
    second.end();
    List<Integer> inOrder =
        numbers(1_200).stream().filter(number -> number % PARTITIONS == 0).toList();
    cluster.awaitAssert(() -> assertEquals(inOrder, alone, "each once, in order"));
    await(reader.shutdown());

    Set<Integer> late = new ConcurrentSkipListSet<>();
    Worker third = new Worker(late);
    await(records.write(60));
    awaitDone(done(late, 1_200), 1_260);
    third.end();
    assertEquals(60, late.size(), "records that were committed are read again: " + late);
    cluster.start(stopped);
    cluster.awaitInSync(topic);
  }

  /** As if everything below had been done before. */
  private static Set<Integer> done(Set<Integer> late, int below) {
    return new AbstractSet<>() {
      @Override
      public Iterator<Integer> iterator() {
        Set<Integer> all = numbers(below);
        all.addAll(late);
        return all.iterator();
      }

      @Override
      public int size() {
        return below + late.size();
      }
    };
  }

  private int coordinator() {
    List<PartitionDescription> partitions = cluster.awaitInSync(TopicName.GROUPS).partitions();
    return partitions.get(GroupRequestRules.partitionOf(group, partitions.size())).leader();
  }

  @Test
  void groups_that_are_created_while_the_groups_log_is_rewritten_keep_their_offsets() {
    List<PartitionDescription> partitions = cluster.awaitInSync(TopicName.GROUPS).partitions();
    int partition = GroupRequestRules.partitionOf(group, partitions.size());
    List<String> created =
        IntStream.iterate(0, i -> i + 1)
            .mapToObj(i -> group + "-" + i)
            .filter(each -> GroupRequestRules.partitionOf(each, partitions.size()) == partition)
            .limit(300)
            .toList();

    cluster.createTopic(topic, 1);
    UUID topicId = cluster.awaitInSync(topic).topicId();

    int coordinator;
    do {
      coordinator = coordinator();
    } while (!new GroupLoad(system, cluster.connections(), cluster.addressOf(coordinator), topicId)
        .commit(group, created));
    cluster.stop(coordinator);

    for (String each : created) {
      assertEquals(
          1, await(cluster.client().admin().describeGroup(each)).partitions().size(), each);
    }
    cluster.start(coordinator);
    cluster.awaitInSync(TopicName.GROUPS);
  }

  @Test
  void a_manual_assignment_starts_at_an_offset_a_timestamp_the_earliest_or_the_latest_position() {
    NumberedRecords records = cluster.createTopic(topic, 1);
    await(records.write(10));
    TopicPartition partition = new TopicPartition(topic, 0);

    assertEquals(
        List.of(4, 5), read(Subscriptions.assignment(partition, new StartPosition.At(4, -1))));
    assertEquals(List.of(0, 1), read(Subscriptions.assignmentFromEarliest(partition)));
    assertEquals(
        List.of(0, 1),
        read(Subscriptions.assignmentOffsetsForTimes(Map.of(partition, Instant.EPOCH))));
    List<Integer> latest = new CopyOnWriteArrayList<>();
    Consumer.Control control =
        Consumer.plainSource(settings(), Subscriptions.assignmentFromLatest(partition))
            .toMat(Sink.foreach(record -> latest.add(record.value())), Keep.left())
            .run(system);
    cluster.awaitAssert(
        () -> {
          await(records.write(1));
          assertTrue(!latest.isEmpty());
        });
    assertThat(latest.get(0)).as(latest::toString).isGreaterThanOrEqualTo(10);
    await(control.shutdown());
  }

  private List<Integer> read(Subscription subscription) {
    return await(
        Consumer.plainSource(settings(), subscription)
            .take(2)
            .map(ConsumerRecord::value)
            .runWith(Sink.seq(), system));
  }

  /** Returns settings whose deserializer fails on the value 2. */
  private ConsumerSettings<ByteBuffer, Integer> withoutTwo() {
    return ConsumerSettings.create(
        cluster.client(),
        Deserializer.byteBuffer(),
        (from, data) -> {
          int number = data.getInt();
          if (number == 2) {
            throw new IllegalArgumentException("not two");
          }
          return number;
        });
  }

  @Test
  void a_group_skips_an_unreadable_record_and_keeps_it_as_a_dead_letter() {
    NumberedRecords records = cluster.createTopic(topic, 1);
    cluster.createTopic(topic + "-dead", 1);
    await(records.write(5));

    for (ConsumerSettings<ByteBuffer, Integer> settings :
        List.of(
            withoutTwo().withBadRecords(BadRecords.SKIP).withGroupId(group + "-skips"),
            withoutTwo().withDeadLetterTopic(topic + "-dead").withGroupId(group))) {
      List<Integer> read =
          await(
              Consumer.committableSource(settings, Subscriptions.topics(topic))
                  .map(message -> message.record().value())
                  .take(4)
                  .runWith(Sink.seq(), system));
      assertEquals(List.of(0, 1, 3, 4), read);
    }

    ConsumerRecord<ByteBuffer, ByteBuffer> dead =
        await(
            cluster
                .client()
                .reader(topic + "-dead", 0)
                .thenCompose(reader -> reader.source(0).runWith(Sink.head(), system)));
    assertEquals(2, dead.value().getInt(0));
    Map<String, String> whence = new TreeMap<>();
    dead.headers()
        .forEach(it -> whence.put(it.key(), StandardCharsets.UTF_8.decode(it.value()).toString()));
    assertEquals(topic, whence.get("tidemark.topic"));
    assertEquals("0", whence.get("tidemark.partition"));
    assertEquals("2", whence.get("tidemark.offset"));
    assertTrue(
        whence.get("tidemark.failure").endsWith("IllegalArgumentException"), whence::toString);
  }

  @Test
  void an_undeserializable_record_is_logged_and_fails_the_stream_unless_supervision_resumes() {
    NumberedRecords records = cluster.createTopic(topic, 1);
    await(records.write(5));
    var source =
        Consumer.plainSource(
            withoutTwo(), Subscriptions.assignmentFromEarliest(new TopicPartition(topic, 0)));

    CompletionException failure =
        LoggingTestKit.error(topic + "-0 at offset 2")
            .expect(
                system,
                () ->
                    assertThrows(
                        CompletionException.class,
                        () -> await(source.runWith(Sink.ignore(), system))));
    List<Integer> resumed =
        await(
            source
                .map(ConsumerRecord::value)
                .take(4)
                .withAttributes(
                    ActorAttributes.withSupervisionStrategy(Supervision.getResumingDecider()))
                .runWith(Sink.seq(), system));

    assertTrue(failure.getMessage().contains(topic + "-0 at offset 2"), failure::getMessage);
    assertEquals(List.of(0, 1, 3, 4), resumed);
  }

  @Test
  void a_client_cannot_create_the_consumer_offsets_topic() {
    CompletionException failure =
        assertThrows(
            CompletionException.class,
            () -> await(cluster.client().createTopic(TopicName.GROUPS, 1, 1, Map.of())));

    assertTrue(failure.getCause() instanceof TopicException, failure::toString);
  }

  @Test
  void the_rebalance_listener_is_called_before_the_first_record_of_a_partition() {
    NumberedRecords records = cluster.createTopic(topic, 1);
    await(records.write(1));
    CountDownLatch read = new CountDownLatch(1);
    List<Boolean> early = new CopyOnWriteArrayList<>();

    Consumer.Control control =
        Consumer.committableSource(
                settings().withListener(event -> early.add(comes(read))),
                Subscriptions.topics(topic))
            .toMat(Sink.foreach(message -> read.countDown()), Keep.left())
            .run(system);

    cluster.awaitAssert(() -> assertEquals(0, read.getCount()));
    assertEquals(List.of(false), early);
    await(control.shutdown());
  }

  /** Returns whether the latch opens within 500 ms. */
  private static boolean comes(CountDownLatch latch) {
    try {
      return latch.await(500, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void a_partitioned_source_emits_a_separate_source_for_each_partition() {
    NumberedRecords records = cluster.createTopic(topic, PARTITIONS);
    await(records.write(60));
    Set<Integer> done = new ConcurrentSkipListSet<>();

    DrainingControl<Done> control =
        Consumer.committablePartitionedSource(settings(), Subscriptions.topics(topic))
            .mapAsyncUnordered(
                PARTITIONS,
                each ->
                    each.second()
                        .map(
                            (CommittableMessage<ByteBuffer, Integer> message) -> {
                              assertEquals(each.first().partition(), message.record().partition());
                              done.add(message.record().value());
                              return message.committableOffset();
                            })
                        .runWith(Committer.sink(committer()), system))
            .toMat(Sink.ignore(), Consumer::createDrainingControl)
            .run(system);

    awaitDone(done, 60);
    await(control.drainAndShutdown());
  }
}
