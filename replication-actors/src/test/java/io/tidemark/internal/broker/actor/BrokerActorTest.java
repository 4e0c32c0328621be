package io.tidemark.internal.broker.actor;

import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.FishingOutcomes;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.Behaviors;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.BrokerInput;
import io.tidemark.internal.broker.access.BrokerStatus;
import io.tidemark.internal.controller.actor.ControllerReplica.ControllerMoved;
import io.tidemark.internal.controller.actor.ControllerReplica.ImageChanged;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.actor.LocalReplicas;
import io.tidemark.internal.partition.actor.TruncationRecorder;
import io.tidemark.internal.partition.model.ReplicaNotice.ReplicaFailed;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.security.Authorizer;
import io.tidemark.internal.security.RequestGate;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.ReplicaMessage;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAsk;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** A broker as an actor, between its replicas and a controller. */
class BrokerActorTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final UUID INCARNATION = new UUID(1, 1);
  private static final PartitionId PARTITION = new PartitionId(new UUID(7, 7), 0);

  private static final LogFileOperations EMPTY =
      (LogFileOperations)
          Proxy.newProxyInstance(
              LogFileOperations.class.getClassLoader(),
              new Class<?>[] {LogFileOperations.class},
              (disk, method, arguments) ->
                  switch (method.getName()) {
                    case "quarantinedPartitions" -> List.of();
                    case "checkDisk" ->
                        new BrokerInput.DiskChecked(
                            /* busyNanos= */ 0, /* full= */ false, /* freeBytes= */ 1 << 30);
                    default -> new CompletableFuture<>();
                  });

  private final Queue<ReplicaMessage> toReplicas = new ConcurrentLinkedQueue<>();
  private ActorTestKit kit;
  private TestProbe<ReplicaMessage> controller;
  private ActorRef<BrokerMessage> broker;

  @BeforeEach
  void registered() {
    kit = ActorTestKit.create("broker", ConfigFactory.load());
    controller = kit.createTestProbe();
    RegisterBroker registration =
        BrokerFixtures.registration(
            /* id= */ 3,
            INCARNATION,
            new UUID(2, 2),
            new UUID(9, 9),
            "host:1",
            /* livenessPort= */ 0,
            /* rack= */ "",
            /* maxMessageBytes= */ 1 << 20,
            /* clean= */ true,
            /* lost= */ List.of());
    broker =
        kit.spawn(
            BrokerActor.create(
                new BrokerActor.Setup(
                    registration,
                    (partition, parent) ->
                        Behaviors.receiveMessage(
                            message -> {
                              toReplicas.add(message);
                              return Behaviors.same();
                            }),
                    new LocalReplicas(),
                    List.of(),
                    EMPTY,
                    5_000,
                    image -> {},
                    moved -> {},
                    1,
                    (request, respond) -> {},
                    new RequestGate(Authorizer.ALLOW_ALL, partition -> ""),
                    rejected -> {})));
    broker.tell(new ControllerMoved(1, "host:1", controller.getRef()::tell));
    ControllerAsk request = expectRequest(RegisterBroker.class);
    request
        .replyTo()
        .tell(
            new ReplicaMessage.ControllerAnswered(
                request.requestId(), new ControllerResponse.BrokerRegistered(ErrorCode.NONE, 5)));
    expectRequest(ControllerRequest.Heartbeat.class);
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  /** The next such request at the controller; others are passed over. */
  private ControllerAsk expectRequest(Class<? extends ControllerRequest> kind) {
    return (ControllerAsk)
        controller
            .fishForMessage(
                TIMEOUT,
                message ->
                    message instanceof ControllerAsk request && kind.isInstance(request.request())
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore())
            .get(0);
  }

  @Test
  void an_isr_proposal_is_forwarded_in_a_batch_and_the_leader_gets_its_individual_response() {
    TestProbe<ReplicaMessage.ControllerAnswered> leader = kit.createTestProbe();
    AlterPartition proposal =
        new AlterPartition(
            PARTITION,
            /* leaderId= */ 3,
            /* brokerEpoch= */ 5,
            /* leaderEpoch= */ 1,
            /* partitionEpoch= */ 1,
            /* isr= */ List.of(),
            /* recovering= */ false);
    ControllerResponse response = new ControllerResponse.Failed(ErrorCode.INELIGIBLE_REPLICA, "");
    broker.tell(new BrokerMessage.AskController(1, proposal, leader.getRef()));

    ControllerAsk request = expectRequest(ControllerRequest.AlterPartitions.class);
    var responses = new ControllerResponse.PartitionsAltered(ErrorCode.NONE, List.of(response));
    request.replyTo().tell(new ReplicaMessage.ControllerAnswered(request.requestId(), responses));

    assertEquals(new ControllerRequest.AlterPartitions(List.of(proposal)), request.request());
    leader.expectMessage(TIMEOUT, new ReplicaMessage.ControllerAnswered(1, response));
  }

  @Test
  void topics_are_described_only_from_metadata_that_contains_this_incarnation() {
    List<MetadataRecord> before =
        List.of(
            registration(new UUID(0, 8)),
            new MetadataRecord.BrokerUnfenced(3, 0),
            new MetadataRecord.TopicCreated("orders", PARTITION.topicId(), Map.of()),
            new MetadataRecord.PartitionChanged(
                PARTITION, partitionOn(3).leaderEpoch(1).partitionEpoch(1).build()));
    MetadataImage image = MetadataImage.EMPTY;
    for (MetadataRecord record : before) {
      image = image.apply(image.nextOffset(), record);
    }
    broker.tell(new ImageChanged(MetadataChange.fromEmpty(image)));
    assertEquals(ErrorCode.BROKER_NOT_AVAILABLE, describe("orders").error());

    MetadataImage current = image.apply(image.nextOffset(), registration(INCARNATION));
    broker.tell(new ImageChanged(MetadataChange.fromEmpty(current)));

    assertEquals(Map.of(3, "host:1"), describe("orders").brokers());
    assertEquals(List.of(), describe("orders").unfenced());
  }

  @Test
  void describing_a_failed_replica_returns_its_error_without_starting_the_replica() {
    broker.tell(
        new ReplicaFailed(PARTITION, /* ledEpoch= */ 1, "a bit flipped", /* damaged= */ true));
    TestProbe<ReplicaMessage.Described> described = kit.createTestProbe();

    broker.tell(new BrokerMessage.DescribeReplica(PARTITION, described.getRef()));

    assertEquals("a bit flipped", described.receiveMessage(TIMEOUT).failure());
    assertEquals(List.of(), List.copyOf(toReplicas));
  }

  @Test
  void heartbeats_continue_while_the_logging_appender_hangs() throws InterruptedException {
    Semaphore blocked = new Semaphore(0);
    CompletableFuture<Void> disk = new CompletableFuture<>();
    AppenderBase<ILoggingEvent> file =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent line) {
            blocked.release();
            disk.join();
          }
        };
    file.start();
    Logger log = (Logger) LoggerFactory.getLogger(NodeLoggerNames.BROKER);
    log.addAppender(file);
    try {
      broker.tell(
          new ReplicaFailed(PARTITION, /* ledEpoch= */ 1, "the disk failed", /* damaged= */ false));
      assertTrue(blocked.tryAcquire(TIMEOUT.toSeconds(), TimeUnit.SECONDS));

      controller = kit.createTestProbe();
      broker.tell(new ControllerMoved(2, "host:2", controller.getRef()::tell));

      expectRequest(ControllerRequest.Heartbeat.class);
    } finally {
      disk.complete(null);
      log.detachAppender(file);
    }
  }

  private static MetadataRecord registration(UUID incarnation) {
    return BrokerFixtures.registrationRecord(/* id= */ 3, incarnation, new UUID(2, 2), "host:1");
  }

  private TopicDescribed describe(String topic) {
    TestProbe<TopicDescribed> requester = kit.createTestProbe();
    broker.tell(new BrokerMessage.DescribeTopic(topic, requester.getRef()));
    return requester.receiveMessage(TIMEOUT);
  }

  @Test
  void all_truncations_are_counted_but_only_the_first_ten_become_events() {
    for (int i = 0; i < 3_000; i++) {
      broker.tell(new TruncationRecorder.Truncated(2, "truncation " + i));
    }

    assertThat(status().truncatedRecords()).isEqualTo(6_000);
    assertThat(status().notices())
        .filteredOn(it -> it.message().startsWith("truncation"))
        .hasSize(10);
  }

  @Test
  void a_broker_that_stops_logs_its_pending_truncation_summary() {
    for (int i = 0; i < 13; i++) {
      broker.tell(new TruncationRecorder.Truncated(2, "truncation " + i));
    }
    assertThat(status().truncatedRecords()).isEqualTo(26);
    Logger logger = (Logger) LoggerFactory.getLogger(NodeLoggerNames.BROKER);
    Level level = logger.getLevel();
    CompletableFuture<String> summary = new CompletableFuture<>();
    AppenderBase<ILoggingEvent> lines =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent line) {
            if (line.getMessage().contains("truncated further")) {
              summary.complete(line.getMessage());
            }
          }
        };
    lines.start();
    logger.addAppender(lines);
    logger.setLevel(Level.INFO);
    try {
      kit.stop(broker, TIMEOUT);

      assertThat(summary).succeedsWithin(TIMEOUT).asString().contains("truncations: 3, records: 6");
    } finally {
      logger.setLevel(level);
      logger.detachAppender(lines);
    }
  }

  @Test
  void a_replica_that_fails_after_the_deletion_of_its_topic_is_reported_by_name() {
    MetadataImage created =
        MetadataImage.EMPTY
            .apply(0, registration(INCARNATION))
            .apply(1, new MetadataRecord.TopicCreated("orders", PARTITION.topicId(), Map.of()))
            .apply(
                2,
                new MetadataRecord.PartitionChanged(
                    PARTITION, partitionOn(3).leaderEpoch(1).partitionEpoch(1).build()));
    MetadataImage deleted = created.apply(3, new MetadataRecord.TopicDeleted(PARTITION.topicId()));
    broker.tell(new ImageChanged(MetadataChange.fromEmpty(created)));
    broker.tell(new ImageChanged(MetadataChange.between(created, deleted)));

    broker.tell(
        new ReplicaFailed(PARTITION, /* ledEpoch= */ 1, "the disk failed", /* damaged= */ false));

    assertThat(status().notices()).anyMatch(it -> it.message().contains("topic 'orders'"));
  }

  private BrokerStatus status() {
    TestProbe<BrokerStatus> response = kit.createTestProbe();
    broker.tell(new BrokerActor.GetStatus(MetadataImage.EMPTY, response.getRef()::tell));
    return response.receiveMessage(TIMEOUT);
  }
}
