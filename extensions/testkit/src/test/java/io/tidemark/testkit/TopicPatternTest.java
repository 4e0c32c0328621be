package io.tidemark.testkit;

import static io.tidemark.common.Acl.Operation.DESCRIBE;
import static io.tidemark.common.Acl.Operation.READ;
import static io.tidemark.common.Acl.Resource.GROUP;
import static io.tidemark.common.Acl.Resource.TOPIC;
import static io.tidemark.testkit.internal.nodes.InProcessNodes.await;
import static org.assertj.core.api.Assertions.assertThat;

import akka.Done;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.Consumer.DrainingControl;
import io.tidemark.client.ConsumerEvent;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.ConsumerSettings.OffsetReset;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.Transactional;
import io.tidemark.common.Acl;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A group that subscribes by pattern follows the topics as they come and go. */
@Tag("long")
class TopicPatternTest {
  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode().withSettings("tidemark.security.authorization = on");

  /** Whether and how a consumer commits its offsets. */
  enum Commits {
    NEVER,
    BY_COMMITTER,
    IN_TRANSACTIONS
  }

  private final String name = UUID.randomUUID().toString();
  private final List<String> received = new CopyOnWriteArrayList<>();
  private final Set<String> assignedTopics = ConcurrentHashMap.newKeySet();

  private String topic(String suffix) {
    return name + "-" + suffix;
  }

  private ConsumerSettings<String, String> settingsOf(TidemarkClient client) {
    return ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
        .withGroupId(name)
        .withListener(
            event -> {
              if (event instanceof ConsumerEvent.Assigned(var partition)) {
                assignedTopics.add(partition.topic());
              } else if (event instanceof ConsumerEvent.Revoked(var partition)) {
                assignedTopics.remove(partition.topic());
              }
            });
  }

  private ConsumerSettings<String, String> fromLatest() {
    return settingsOf(KIT.client()).withOffsetReset(OffsetReset.LATEST);
  }

  private static ProducerSettings<String, String> producing() {
    return ProducerSettings.create(KIT.client(), Serializer.string(), Serializer.string());
  }

  private static void write(String topic, String value) {
    var producer = Producer.create(producing());
    await(producer.send(new ProducerRecord<>(topic, "key", value)));
    producer.close();
  }

  private static void createWith(String topic, String value) {
    KIT.createTopic(topic, 1);
    write(topic, value);
  }

  private <T> T receive(String value, T result) {
    received.add(value);
    return result;
  }

  private DrainingControl<Done> run(
      Commits commits, ConsumerSettings<String, String> settings, String pattern) {
    var subscription = Subscriptions.topicPattern(pattern);
    Source<Done, Consumer.Control> stream =
        switch (commits) {
          case NEVER ->
              Consumer.plainSource(settings, subscription)
                  .map(it -> receive(it.value(), Done.done()));
          case BY_COMMITTER ->
              Consumer.committableSource(settings, subscription)
                  .map(it -> receive(it.record().value(), it.committableOffset()))
                  .via(Committer.flow(CommitterSettings.create(KIT.client())));
          case IN_TRANSACTIONS ->
              Transactional.source(settings, subscription)
                  .map(it -> receive(it.record().value(), it.<String, String>produce(List.of())))
                  .via(Transactional.flow(producing(), name))
                  .map(committed -> Done.done());
        };
    return stream.toMat(Sink.ignore(), Consumer::createDrainingControl).run(KIT.system());
  }

  private static void eventually(ThrowingRunnable assertion) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).untilAsserted(assertion);
  }

  private void awaitReceived(String... values) {
    eventually(() -> assertThat(received).contains(values));
    assertThat(received).containsExactlyInAnyOrder(values);
  }

  private void awaitAssigned(String... topics) {
    eventually(() -> assertThat(assignedTopics).containsExactlyInAnyOrder(topics));
  }

  @ParameterizedTest
  @EnumSource
  void a_later_topic_is_read_from_its_first_record_and_a_deleted_one_is_dropped(Commits commits) {
    createWith(topic("a"), "before the group");
    createWith("other-" + topic("a"), "of another name");
    var consumer = run(commits, fromLatest(), topic(".*"));
    awaitAssigned(topic("a"));

    createWith(topic("b"), "first of b");
    awaitReceived("first of b");
    await(KIT.client().admin().deleteTopic(topic("b")));
    awaitAssigned(topic("a"));
    write(topic("a"), "after the deletion");
    createWith(topic("b"), "first of the new b");

    awaitReceived("first of b", "after the deletion", "first of the new b");
    await(consumer.drainAndShutdown());
  }

  @Test
  void
      a_consumer_waits_while_nothing_matches_and_never_reads_internal_topics_or_its_dead_letters() {
    createWith(topic("dead"), "dead letter");
    var settings = settingsOf(KIT.client()).withDeadLetterTopic(topic("dead"));
    var consumer = run(Commits.BY_COMMITTER, settings, "__.*|" + topic(".*"));

    createWith(topic("a"), "first");
    awaitReceived("first");
    awaitAssigned(topic("a"));
    await(KIT.client().admin().deleteTopic(topic("a")));
    awaitAssigned();
    createWith(topic("b"), "second");

    awaitReceived("first", "second");
    await(consumer.drainAndShutdown());
  }

  @Test
  void a_group_with_latest_loses_nothing_of_a_topic_that_only_a_later_member_sees() {
    createWith(topic("a"), "before the group");
    createWith(topic("b"), "before the group");
    var narrow = run(Commits.BY_COMMITTER, fromLatest(), topic("[ab]"));
    awaitAssigned(topic("a"), topic("b"));
    createWith(topic("c"), "first of c");

    var wide = run(Commits.BY_COMMITTER, fromLatest(), topic(".*"));
    awaitReceived("first of c");
    write(topic("a"), "of a");
    write(topic("b"), "of b");

    awaitReceived("first of c", "of a", "of b");
    await(narrow.drainAndShutdown());
    await(wide.drainAndShutdown());
  }

  private static void allow(Acl.Operation operation, Acl.Resource resource, String name) {
    var rule = Acl.allow("User:ANONYMOUS", operation, resource, name);
    await(KIT.client().admin().acls().create(List.of(rule)));
  }

  @Test
  void a_topic_matches_only_once_the_principal_may_read_it() {
    createWith(topic("open"), "open");
    createWith(topic("described"), "described");
    createWith(topic("hidden"), "hidden");
    allow(READ, GROUP, name);
    allow(DESCRIBE, TOPIC, topic("described"));
    allow(READ, TOPIC, topic("open"));
    TidemarkClient outside = TidemarkClient.connect(KIT.system(), KIT.addresses());
    var consumer = run(Commits.BY_COMMITTER, settingsOf(outside), topic(".*"));

    awaitReceived("open");
    awaitAssigned(topic("open"));
    allow(READ, TOPIC, topic("described"));

    awaitReceived("open", "described");
    await(consumer.drainAndShutdown());
    await(outside.stop());
  }

  @Test
  void a_commit_for_a_deleted_topic_does_not_fail_a_member_with_limited_permissions() {
    createWith(topic("a"), "in progress");
    KIT.createTopic(topic("b"), 1);
    allow(READ, GROUP, name);
    allow(READ, TOPIC, topic("a"));
    allow(READ, TOPIC, topic("b"));
    TidemarkClient outside = TidemarkClient.connect(KIT.system(), KIT.addresses());
    var deleted = new CompletableFuture<Done>();
    var consumer =
        Consumer.committableSource(settingsOf(outside), Subscriptions.topicPattern(topic(".*")))
            .mapAsync(
                1,
                it -> receive(it.record().value(), deleted.thenApply(_ -> it.committableOffset())))
            .mapAsync(1, offset -> offset.commit())
            .toMat(Sink.ignore(), Consumer::createDrainingControl)
            .run(KIT.system());
    awaitReceived("in progress");

    await(KIT.client().admin().deleteTopic(topic("a")));
    deleted.complete(Done.done());
    write(topic("b"), "later");

    awaitReceived("in progress", "later");
    await(consumer.drainAndShutdown());
    await(outside.stop());
  }
}
