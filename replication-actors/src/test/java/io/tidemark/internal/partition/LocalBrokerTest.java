package io.tidemark.internal.partition;

import static io.tidemark.internal.partition.ScenarioBatches.batch;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.broker.actor.LocalBroker;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.actor.LocalReplicas;
import io.tidemark.internal.partition.actor.LogAccess;
import io.tidemark.internal.partition.actor.LogTailCache;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.partition.actor.ThreadSafeThrottle;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.ReadableRange;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import io.tidemark.internal.security.Authorizer;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.RequestGate;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests in-process requests to a replica whose disk writes the test can suspend. */
class LocalBrokerTest {
  private static final int SELF = 1;
  private static final PartitionId PARTITION = new PartitionId(new UUID(3, 4), 0);
  private static final PartitionId ELSEWHERE = new PartitionId(new UUID(3, 4), 1);
  private static final String CONFIG =
      """
      test.journal {
        class = "io.tidemark.internal.partition.HeldJournal"
        plugin-dispatcher = "akka.actor.default-dispatcher"
        circuit-breaker { max-failures = 1000, call-timeout = 1h, reset-timeout = 1ms }
        replay-filter.mode = off
        recovery-event-timeout = 60s
      }
      """;

  private final HeldJournal.Disk disk = new HeldJournal.Disk();
  private final LocalReplicas replicas = new LocalReplicas();
  private final RequestGate gate = new RequestGate(Authorizer.ALLOW_ALL, partition -> "orders");
  private ActorTestKit kit;
  private LocalBroker broker;
  private ActorRef<ReplicaMessage> replica;

  @BeforeEach
  void start() {
    HeldJournal.disk = disk;
    kit =
        ActorTestKit.create(
            "entrance", ConfigFactory.parseString(CONFIG).withFallback(ConfigFactory.load()));
    TestProbe<BrokerMessage> node = kit.createTestProbe();
    broker =
        new LocalBroker(
            kit.system(), node.getRef()::tell, replicas, () -> MetadataImage.EMPTY, gate);
    replica =
        kit.spawn(
            PartitionReplica.create(
                new PartitionReplica.NodeContext(
                    SELF,
                    new ReplicaSettingsBuilder()
                        .fetchMaxWaitMs(100)
                        .requestTimeoutMs(200)
                        .retryBackoffMs(20)
                        .pendingMaxBytes(1 << 20)
                        .retentionCheckMs(60_000)
                        .build(),
                    ThreadSafeThrottle.create(0, 2, MemoryBudget.unlimited()),
                    new LogAccess.StorageContext(
                        "test.journal",
                        "akka.persistence.no-snapshot-store",
                        disk,
                        new LogTailCache.Budget(new MemoryBudget(10 << 20)),
                        () -> null,
                        () -> Long.MAX_VALUE,
                        (persistenceId, offset) -> {},
                        (persistenceId, offset) -> CompletableFuture.completedFuture(null)),
                    (id, request) -> {},
                    replicas,
                    node.getRef(),
                    PartitionId::toString,
                    gate,
                    new UnusedBackups()),
                PARTITION));
    lead(1);
    node.awaitAssert(
        Duration.ofSeconds(20),
        () -> {
          assertEquals(ErrorCode.NONE, responseTo(fetch(0)).error());
          return null;
        });
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  private void lead(int epoch) {
    List<Integer> self = List.of(SELF);
    replica.tell(
        new PartitionReplica.UpdateView(
            new PartitionView(
                PARTITION,
                new PartitionState(self, self, List.of(), SELF, epoch, epoch, false),
                10,
                "",
                ScenarioTopics.keepingAll(1, 1 << 20),
                Map.of(),
                TopicRestoreState.NONE)));
  }

  private static FetchRequest fetch(long offset) {
    return FetchRequest.forConsumer(
        PARTITION, /* leaderEpoch= */ -1, offset, /* maxWaitMs= */ 0, /* maxBytes= */ 1 << 20);
  }

  private static ProduceRequest produce(PartitionId partition) {
    return new ProduceRequest(partition, Acks.ALL, batch("m"));
  }

  private <A extends ReplicaResponse> CompletableFuture<A> send(ReplicaRequest<A> request) {
    CompletableFuture<A> response = new CompletableFuture<>();
    broker.sendToReplica(Caller.APPLICATION, request, response::complete);
    return response;
  }

  private <A extends ReplicaResponse> A responseTo(ReplicaRequest<A> request) {
    return resultOf(send(request));
  }

  private static <T> T resultOf(CompletableFuture<T> future) {
    return future.orTimeout(20, TimeUnit.SECONDS).join();
  }

  /** Returns the range of a leader that has started, and so changes no further by itself. */
  private ReadableRange settledRange() {
    responseTo(produce(PARTITION));
    // The replica publishes its range after it has responded, but before its next request.
    responseTo(fetch(0));
    return broker.readableRange(PARTITION);
  }

  private CompletableFuture<Boolean> awaitChange(PartitionId partition, ReadableRange seen) {
    CompletableFuture<Boolean> changed = new CompletableFuture<>();
    broker.awaitChange(
        partition, seen, IsolationLevel.READ_UNCOMMITTED, () -> changed.complete(true));
    return changed;
  }

  @Test
  void a_local_produce_and_fetch_succeed_and_the_produce_request_is_counted() {
    ProduceResponse produced = responseTo(produce(PARTITION));

    assertEquals(ErrorCode.NONE, produced.error());
    FetchResponse fetched = responseTo(fetch(produced.baseOffset()));
    assertEquals(1, fetched.highWatermark());
    assertEquals(
        1,
        gate.statistics().stream()
            .filter(count -> count.request().equals("Produce"))
            .findFirst()
            .orElseThrow()
            .responseCount());
  }

  @Test
  void a_request_that_the_leadership_listener_sends_finds_the_new_leader_ready() {
    CompletableFuture<ProduceResponse> response = new CompletableFuture<>();
    replicas.setLeadershipListener(
        partition -> {
          if (broker.lastLedEpoch(partition) == 2) {
            broker.sendToReplica(Caller.APPLICATION, produce(partition), response::complete);
          }
        });

    lead(2);

    assertEquals(ErrorCode.NONE, resultOf(response).error());
  }

  @Test
  void an_exception_in_a_response_callback_does_not_stop_the_replica() {
    broker.sendToReplica(
        Caller.APPLICATION,
        produce(PARTITION),
        produced -> {
          throw new IllegalStateException("a fault of the module");
        });

    assertEquals(1, responseTo(produce(PARTITION)).baseOffset());
  }

  @Test
  void requests_to_a_stopped_or_absent_replica_fail_with_not_leader_or_follower() {
    disk.pauseWrites();
    CompletableFuture<ProduceResponse> held = send(produce(PARTITION));

    kit.stop(replica);

    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, resultOf(held).error());
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, responseTo(produce(PARTITION)).error());
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, responseTo(produce(ELSEWHERE)).error());
  }

  @Test
  void a_waiting_caller_is_notified_of_new_records_unless_it_has_cancelled() {
    ReadableRange seen = settledRange();
    AtomicInteger cancelledCalls = new AtomicInteger();
    CompletableFuture<Boolean> changed = awaitChange(PARTITION, seen);
    broker
        .awaitChange(
            PARTITION, seen, IsolationLevel.READ_UNCOMMITTED, cancelledCalls::incrementAndGet)
        .run();
    responseTo(fetch(0));
    assertFalse(changed.isDone());

    assertEquals(new ReadableRange(1, true, 0, 2, 2), settledRange());

    assertTrue(changed.isDone());
    assertEquals(0, cancelledCalls.get());
  }

  @Test
  void a_caller_is_notified_at_once_if_its_range_is_outdated_or_there_is_no_replica() {
    ReadableRange outdated = settledRange();
    settledRange();

    assertTrue(awaitChange(PARTITION, outdated).isDone());
    assertTrue(awaitChange(ELSEWHERE, outdated).isDone());
  }

  @Test
  void a_waiting_caller_is_notified_of_a_new_leader_epoch() {
    CompletableFuture<Boolean> changed = awaitChange(PARTITION, settledRange());

    lead(2);

    assertTrue(resultOf(changed));
  }

  @Test
  void a_waiting_caller_is_notified_when_the_replica_stops() {
    CompletableFuture<Boolean> changed = awaitChange(PARTITION, settledRange());

    kit.stop(replica);

    assertTrue(resultOf(changed));
    assertNull(broker.readableRange(PARTITION));
  }
}
