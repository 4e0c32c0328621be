package io.tidemark.client;

import static io.tidemark.client.ScriptedBroker.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import io.tidemark.client.internal.core.consumer.FetchWait;
import io.tidemark.client.internal.transport.ActorTransport;
import io.tidemark.client.internal.transport.BrokerTransport;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.NoResponseException;
import io.tidemark.client.internal.transport.SharedTopicLookups;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.common.TidemarkException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest.Position;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.AskGroup;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import io.tidemark.internal.wire.BrokerMessage.ListTopics;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TidemarkClientTest {
  /** Where nobody listens. */
  private static final String UNREACHABLE_ADDRESS = "127.0.0.1:1";

  /** Longer than {@link #get} waits. */
  private static final Duration LONG_TIMEOUT = Duration.ofMinutes(10);

  private static ActorTestKit kit;
  private static ScriptedBroker broker;
  private static TidemarkClient client;

  /**
   * For the tests that wait for a request to time out. The clients of this actor system give up
   * after 300 ms, which on a busy host can also be too short for a request that is answered.
   */
  private static ActorTestKit impatientKit;

  private static ScriptedBroker impatientBroker;
  private static TidemarkClient impatientClient;

  @BeforeAll
  static void start() {
    kit = ActorTestKit.create("client", FakeBroker.config(""));
    broker = new ScriptedBroker(kit.system());
    client = TidemarkClient.connectByRemoting(kit.system(), List.of(broker.address()));
    impatientKit =
        ActorTestKit.create("client", FakeBroker.config("tidemark.client.api-timeout = 300 ms"));
    impatientBroker = new ScriptedBroker(impatientKit.system());
    impatientClient = impatientClientOf(impatientBroker.address());
  }

  @AfterAll
  static void stop() {
    kit.shutdownTestKit();
    impatientKit.shutdownTestKit();
  }

  @BeforeEach
  void reset() {
    impatientBroker.leaderEpoch = 1;
    impatientBroker.notReadyResponsesLeft.set(0);
    broker.notReadyResponsesLeft.set(0);
    broker.respondWith(message -> {});
  }

  private static TidemarkClient impatientClientOf(String... addresses) {
    return TidemarkClient.connectByRemoting(impatientKit.system(), List.of(addresses));
  }

  private static <T> T get(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(30, TimeUnit.SECONDS);
  }

  private static <T extends Throwable> T failureOf(Class<T> type, CompletionStage<?> stage) {
    return assertInstanceOf(
        type, assertThrows(ExecutionException.class, () -> get(stage)).getCause());
  }

  /**
   * Sends a request of an impatient client again for as long as it times out without any answer
   * from the broker. Returns the completed stage of the first attempt with another outcome.
   */
  private static <T> CompletionStage<T> retryUntilResponse(Supplier<CompletionStage<T>> request) {
    return polling().until(request::get, attempt -> !timesOut(attempt));
  }

  /** Does the same for several requests, which wait for their timeouts side by side. */
  private static List<CompletionStage<?>> retryUntilAllResponses(
      Supplier<List<CompletionStage<?>>> requests) {
    return polling()
        .until(requests::get, attempts -> attempts.stream().noneMatch(it -> timesOut(it)));
  }

  private static ConditionFactory polling() {
    return Awaitility.await("an answer within the client's timeout")
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(1));
  }

  private static boolean timesOut(CompletionStage<?> attempt) {
    Throwable failure =
        attempt
            .handle((result, thrown) -> FailureCauses.unwrap(thrown))
            .toCompletableFuture()
            .orTimeout(30, TimeUnit.SECONDS)
            .join();
    return failure instanceof TidemarkException known
        && known.error() == ErrorCode.REQUEST_TIMED_OUT;
  }

  private static void assertMessageContains(Throwable failure, String... parts) {
    for (String part : parts) {
      assertTrue(failure.getMessage().contains(part), failure.getMessage());
    }
  }

  @Test
  @Tag("long")
  void a_producer_warns_of_a_missing_topic() {
    var producer =
        Producer.create(
            ProducerSettings.create(client, Serializer.string(), Serializer.string())
                .withDeliveryTimeout(Duration.ofSeconds(6)));
    LoggingTestKit.warn("topic 'missing': this topic does not exist")
        .expect(
            client.system(),
            () ->
                failureOf(
                    ProducerException.class,
                    producer.send(new ProducerRecord<>("missing", "key", "value"))));
    producer.close();
  }

  @Test
  void a_reader_of_a_missing_topic_fails_after_its_timeout() throws Exception {
    PartitionReader reader = get(impatientClient.reader("missing", 0));

    for (CompletionStage<?> result :
        retryUntilAllResponses(
            () ->
                List.of(
                    reader.latest(),
                    reader.earliest(),
                    reader.firstSince(Instant.EPOCH),
                    reader.fetch(0),
                    reader.deleteBefore(-1)))) {
      ReadException failure = failureOf(ReadException.class, result);
      assertEquals(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, failure.error());
      assertMessageContains(failure, "missing-0", "PT0.3S", "create it");
    }
    reader.stop();
  }

  @Test
  void a_reader_of_a_nonexistent_replica_reports_the_brokers_that_have_one() throws Exception {
    PartitionReader reader = get(impatientClient.replicaReader(TOPIC, 0, 9));

    assertMessageContains(
        failureOf(ReadException.class, retryUntilResponse(() -> reader.fetch(3))),
        "broker 9",
        "[1]");
    assertEquals(8, get(retryUntilResponse(reader::latest)));
    reader.stop();
  }

  @Test
  void a_request_to_a_node_without_a_running_broker_fails_before_its_timeout() {
    ActorTestKit starting = ActorTestKit.create("client", FakeBroker.config(""));
    try {
      String address = "127.0.0.1:" + starting.system().address().getPort().orElseThrow();
      ClusterNodes nodes = new ClusterNodes(starting.system(), List.of(address));

      CompletionStage<?> response =
          nodes.askAny(
              TopicDescribed.class, replyTo -> new DescribeTopic(null, replyTo), LONG_TIMEOUT);

      NoResponseException failure = failureOf(NoResponseException.class, response);
      assertEquals(ErrorCode.BROKER_NOT_AVAILABLE, failure.error());
      assertMessageContains(failure, address);
    } finally {
      starting.shutdownTestKit();
    }
  }

  @Test
  void an_instant_that_does_not_fit_a_timestamp_fails_its_completion_stage() throws Exception {
    PartitionReader reader = get(client.reader(TOPIC, 0));

    for (Instant time : List.of(Instant.MIN, Instant.MAX)) {
      assertMessageContains(
          failureOf(IllegalArgumentException.class, reader.firstSince(time)), time.toString());
    }
    reader.stop();
  }

  @Test
  void a_new_reader_rejects_a_leader_epoch_older_than_another_reader_of_the_client_has_seen()
      throws Exception {
    TidemarkClient fresh = impatientClientOf(impatientBroker.address());
    impatientBroker.leaderEpoch = 5;
    assertEquals(8, get(retryUntilResponse(get(fresh.reader(TOPIC, 0))::latest)));

    impatientBroker.leaderEpoch = 4;
    PartitionReader next = get(fresh.reader(TOPIC, 0));

    assertFailsForOldMetadata(
        () -> List.of(next.latest(), next.firstSince(Instant.EPOCH), next.fetch(3)));
  }

  /** Repeats the requests until all of them have received the broker's outdated response. */
  private static void assertFailsForOldMetadata(Supplier<List<CompletionStage<?>>> requests) {
    polling()
        .until(
            () -> requests.get().stream().map(it -> failureOf(ReadException.class, it)).toList(),
            failures ->
                failures.stream().allMatch(it -> it.getMessage().contains("older metadata")));
  }

  @Test
  void an_existing_reader_rejects_its_leader_after_another_reader_has_seen_a_newer_leader_epoch()
      throws Exception {
    TidemarkClient fresh = impatientClientOf(impatientBroker.address());
    PartitionReader first = get(fresh.reader(TOPIC, 0));
    assertEquals(8, get(retryUntilResponse(first::latest)));
    impatientBroker.leaderEpoch = 5;
    assertEquals(8, get(retryUntilResponse(get(fresh.reader(TOPIC, 0))::latest)));

    impatientBroker.leaderEpoch = 1;

    assertFailsForOldMetadata(() -> List.of(first.latest()));
  }

  @Test
  @Tag("long")
  void idle_readers_of_a_topic_share_their_metadata_lookups() throws Exception {
    AtomicInteger lookups = new AtomicInteger();
    ClusterNodes nodes = new ClusterNodes(countingTransport(lookups), List.of(broker.address()));
    List<ActorRef<ReaderActor.Command>> readers = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      var source = new ReaderActor.Source(-1, "", IsolationLevel.READ_COMMITTED);
      var setup = new ReaderActor.Setup(TOPIC, 0, source, nodes, new CompletableFuture<>());
      readers.add(kit.spawn(ReaderActor.create(setup)));
      CompletableFuture<Long> found = new CompletableFuture<>();
      readers.get(i).tell(new ReaderActor.ListOffset(Position.LATEST, -1, null, found));
      get(found);
    }
    lookups.set(0);
    long began = System.nanoTime();

    List<CompletableFuture<ReaderActor.FetchResult>> reads = new ArrayList<>();
    for (var reader : readers) {
      CompletableFuture<ReaderActor.FetchResult> read = new CompletableFuture<>();
      reader.tell(
          new ReaderActor.Read(
              /* offset= */ 8,
              /* lastEpoch= */ -1,
              /* maxBytes= */ 100,
              FetchWait.BRIEF,
              Duration.ofMillis(400),
              read));
      reads.add(read);
    }
    reads.forEach(read -> failureOf(ReadException.class, read));

    long allowed = 1 + (System.nanoTime() - began) / SharedTopicLookups.SHARING_WINDOW_NANOS;
    assertThat((long) lookups.get())
        .as(lookups + " lookups, allowed: " + allowed)
        .isLessThanOrEqualTo(allowed);
    readers.forEach(kit::stop);
  }

  @Test
  void a_broker_response_completes_on_tidemarks_blocking_dispatcher() throws Exception {
    CompletableFuture<ActorRef<Object>> requester = new CompletableFuture<>();
    var thread =
        new ActorTransport(kit.system())
            .ask(
                broker.address(),
                replyTo -> {
                  requester.complete(replyTo);
                  return new BrokerMessage.DescribeTopic(TOPIC, kit.system().ignoreRef());
                },
                Duration.ofSeconds(60))
            .thenApply(response -> Thread.currentThread().getName());
    // A thread that waits for a stage may run its callbacks.
    CompletableFuture<String> name = new CompletableFuture<>();
    thread.thenAccept(name::complete);

    get(requester).tell("answer");

    assertTrue(get(name).contains("tidemark.blocking-dispatcher"), get(name));
  }

  private static BrokerTransport countingTransport(AtomicInteger lookups) {
    BrokerTransport real = new ActorTransport(kit.system());
    return new BrokerTransport() {
      @Override
      public <T> CompletionStage<Object> ask(
          String address, Function<ActorRef<T>, BrokerMessage> createRequest, Duration timeout) {
        lookups.incrementAndGet();
        return real.ask(address, createRequest, timeout);
      }

      @Override
      public void tell(String address, BrokerMessage message) {
        real.tell(address, message);
      }

      @Override
      public void tellReplica(String address, ReplicaMessage.Ask envelope) {
        real.tellReplica(address, envelope);
      }
    };
  }

  @Test
  void two_concurrent_offset_lookups_on_one_reader_both_succeed() throws Exception {
    PartitionReader reader = get(client.reader(TOPIC, 0));

    CompletionStage<Long> earliest = reader.earliest();
    CompletionStage<Long> latest = reader.latest();

    assertEquals(3, get(earliest));
    assertEquals(8, get(latest));
    reader.stop();
  }

  @Test
  void a_closed_reader_fails_pending_and_new_requests() throws Exception {
    PartitionReader reader =
        get(
            client.retryingReader(
                new TopicPartition("missing", 0), null, "", IsolationLevel.READ_UNCOMMITTED));
    CompletionStage<Long> before = reader.latest();

    reader.stop();

    assertMessageContains(failureOf(IllegalStateException.class, before), "missing-0");
    assertMessageContains(failureOf(IllegalStateException.class, reader.earliest()), "closed");
  }

  @Test
  void the_client_tries_the_next_bootstrap_broker_when_the_first_is_unreachable() throws Exception {
    // Each attempt has a new client, so that it begins with the unreachable broker.
    CompletionStage<TopicDescription> described =
        retryUntilResponse(
            () ->
                impatientClientOf(UNREACHABLE_ADDRESS, impatientBroker.address())
                    .describeTopic(TOPIC));

    assertEquals(1, get(described).controllerId());
  }

  @Test
  @Tag("long")
  void unresponsive_brokers_are_not_reported_as_a_missing_topic() {
    TidemarkClient lonely = impatientClientOf(UNREACHABLE_ADDRESS);

    TopicException described = failureOf(TopicException.class, lonely.describeTopic(TOPIC));
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, described.error());
    assertMessageContains(described, "topic 'orders'", UNREACHABLE_ADDRESS, "PT0.3S");
    assertMessageContains(
        failureOf(TopicException.class, lonely.createTopic(TOPIC, 1, 1, Map.of())),
        UNREACHABLE_ADDRESS,
        "it is unknown whether this CreateTopic was done");
    assertMessageContains(
        failureOf(GroupException.class, lonely.admin().describeGroup("billing")),
        UNREACHABLE_ADDRESS);
    assertMessageContains(
        failureOf(TopicException.class, lonely.describeCluster()),
        "REQUEST_TIMED_OUT: the cluster");
  }

  @Test
  void the_client_skips_a_just_started_broker_for_one_with_current_metadata() {
    TestProbe<TopicDescribed> requester = kit.createTestProbe();
    ClusterNodes nodes =
        new ClusterNodes(kit.system(), List.of(broker.address(), broker.address()));
    broker.notReadyResponsesLeft.set(1);

    nodes.describe(TOPIC, requester.getRef());

    assertEquals(ErrorCode.NONE, requester.receiveMessage().error());
  }

  @Test
  void describing_a_topic_fails_while_all_brokers_are_still_starting() {
    impatientBroker.notReadyResponsesLeft.set(Integer.MAX_VALUE);

    TopicException failure =
        failureOf(
            TopicException.class, retryUntilResponse(() -> impatientClient.describeTopic(TOPIC)));

    assertEquals(ErrorCode.BROKER_NOT_AVAILABLE, failure.error());
  }

  @Test
  void a_failure_to_describe_a_replica_names_its_broker() throws Exception {
    TopicDescription topic = get(retryUntilResponse(() -> impatientClient.describeTopic(TOPIC)));

    assertMessageContains(
        failureOf(
            TopicException.class,
            impatientClient.admin().describeReplica(topic, 0, ScriptedBroker.ID)),
        "broker 1",
        "partition 0",
        impatientBroker.address());
  }

  @Test
  void listing_topics_combines_all_pages_of_a_paginated_response() throws Exception {
    Map<String, UUID> all = new HashMap<>();
    IntStream.range(0, 2 * TopicsListed.MAX_TOPICS + 5)
        .forEach(i -> all.put("topic-" + i, new UUID(0, i)));
    broker.respondWith(
        message -> {
          if (message instanceof ListTopics list) {
            Map<String, UUID> page = new HashMap<>();
            all.keySet().stream()
                .filter(name -> name.compareTo(list.after()) > 0)
                .sorted()
                .limit(TopicsListed.MAX_TOPICS)
                .forEach(name -> page.put(name, all.get(name)));
            list.replyTo().tell(new TopicsListed(ErrorCode.NONE, page, /* metadataOffset= */ 1));
          }
        });

    assertEquals(all, get(client.admin().listTopics()));
  }

  @Test
  void a_controller_error_names_the_topic_only_once() {
    broker.respondWith(
        message -> {
          if (message instanceof AskController envelope) {
            envelope
                .replyTo()
                .tell(
                    new ControllerAnswered(
                        envelope.requestId(),
                        new ControllerResponse.Failed(
                            ErrorCode.TOPIC_ALREADY_EXISTS, "topic 'orders' exists")));
          }
        });

    assertEquals(
        "TOPIC_ALREADY_EXISTS: topic 'orders' exists",
        failureOf(TopicException.class, client.createTopic(TOPIC, 1, 1, Map.of())).getMessage());
  }

  @Test
  void describing_a_group_is_retried_after_coordinator_load_in_progress() throws Exception {
    AtomicInteger offsetRequests = new AtomicInteger();
    broker.respondWith(
        message -> {
          if (message instanceof ListTopics list) {
            list.replyTo()
                .tell(new TopicsListed(ErrorCode.NONE, Map.of(), /* metadataOffset= */ 1));
          } else if (message instanceof AskGroup envelope
              && envelope.request() instanceof GroupRequest.DescribeGroup) {
            envelope
                .replyTo()
                .tell(
                    new GroupAnswered(
                        envelope.requestId(),
                        envelope.request().errorResponse(ErrorCode.GROUP_ID_NOT_FOUND, "none")));
          } else if (message instanceof AskGroup envelope) {
            boolean isLoading = offsetRequests.incrementAndGet() == 1;
            envelope
                .replyTo()
                .tell(
                    new GroupAnswered(
                        envelope.requestId(),
                        isLoading
                            ? new GroupResponse.Failed(
                                ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, "reads")
                            : new GroupResponse.OffsetsFetched(
                                ErrorCode.NONE, List.of(), List.of())));
          }
        });

    assertEquals(Map.of(), get(client.admin().describeGroup("billing")).partitions());
    assertEquals(2, offsetRequests.get());
  }

  @Test
  void creating_a_reader_after_actor_system_termination_fails_with_the_systems_name() {
    ActorTestKit ended = ActorTestKit.create("ended", FakeBroker.config(""));
    TidemarkClient late =
        TidemarkClient.connectByRemoting(ended.system(), List.of(broker.address()));
    ended.shutdownTestKit();

    assertMessageContains(failureOf(IllegalStateException.class, late.reader(TOPIC, 0)), "'ended'");
  }

  @Test
  void a_consumer_starting_at_a_timestamp_does_not_skip_a_record_appended_during_the_offset_lookup()
      throws Exception {
    ActorTestKit own = ActorTestKit.create("client", FakeBroker.config(""));
    try {
      var growing = new ScriptedBroker(own.system());
      var end = new AtomicInteger(8);
      growing.offsets =
          position -> {
            int before = end.getAndSet(9);
            return position == ListOffsetsRequest.Position.LATEST ? before : -1;
          };
      var settings =
          ConsumerSettings.create(
              TidemarkClient.connectByRemoting(own.system(), List.of(growing.address())),
              Deserializer.string(),
              Deserializer.string());

      Consumer.plainSource(
              settings,
              Subscriptions.assignmentOffsetsForTimes(
                  Map.of(new TopicPartition(ScriptedBroker.TOPIC, 0), Instant.EPOCH)))
          .run(own.system());

      assertEquals(8, get(growing.firstFetchOffset));
    } finally {
      own.shutdownTestKit();
    }
  }

  @Test
  void a_voter_change_fails_with_a_voter_exception_if_the_controller_cannot_be_looked_up() {
    impatientBroker.notReadyResponsesLeft.set(Integer.MAX_VALUE);

    VoterException failure = failureOf(VoterException.class, impatientClient.admin().addVoter(2));

    assertThat(failure).hasMessageContaining("the change was not sent");
  }

  @Test
  void describing_a_replica_that_the_topic_does_not_have_fails_without_asking_the_broker()
      throws Exception {
    TopicDescription found = get(client.describeTopic(TOPIC));
    TopicDescription topic =
        new Results.Topic(
            TOPIC,
            found.topicId(),
            found.partitions(),
            Map.of(1, broker.address(), 2, broker.address()),
            List.of(1, 2),
            1);

    for (var response :
        List.of(
            client.admin().describeReplica(topic, 99, 1),
            client.admin().describeReplica(topic, 0, 2))) {
      assertThat(failureOf(TopicException.class, response).error())
          .isEqualTo(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    }
  }
}
