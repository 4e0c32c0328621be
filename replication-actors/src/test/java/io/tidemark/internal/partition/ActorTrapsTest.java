package io.tidemark.internal.partition;

import static io.tidemark.internal.partition.ScenarioBatches.batch;
import static io.tidemark.internal.partition.ScenarioBatches.idempotentBatch;
import static io.tidemark.internal.partition.ScenarioBatches.storedBatch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.FishingOutcomes;
import akka.actor.testkit.typed.javadsl.LoggingTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.metadata.TopicRestoreState;
import io.tidemark.internal.partition.actor.LocalReplicas;
import io.tidemark.internal.partition.actor.PartitionReplica;
import io.tidemark.internal.partition.actor.ThreadSafeThrottle;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.PartitionView.Peer;
import io.tidemark.internal.partition.model.ReplicaNotice;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.replication.ReplicaSettingsBuilder;
import io.tidemark.internal.security.Authorizer;
import io.tidemark.internal.security.RequestGate;
import io.tidemark.internal.wire.BrokerMessage;
import io.tidemark.internal.wire.ReplicaMessage;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the real replica actor against hazards such as late or failed writes and stale responses.
 */
class ActorTrapsTest {
  private static final int SELF = 1;
  private static final int PEER = 2;
  private static final PartitionId PARTITION = new PartitionId(new UUID(3, 4), 0);
  static final String CONFIG =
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
  private ActorTestKit kit;
  private TestProbe<BrokerMessage> broker;
  private TestProbe<ReplicaMessage> peer;
  private TestProbe<ReplicaMessage.Reply> produced;
  private TestProbe<ReplicaMessage.Reply> fetched;
  private ActorRef<ReplicaMessage> replica;
  private volatile String diskFull;
  private int partitionEpoch;
  private long nextRequest = 1;

  @BeforeEach
  void start() {
    HeldJournal.disk = disk;
    kit =
        ActorTestKit.create(
            "traps", ConfigFactory.parseString(CONFIG).withFallback(ConfigFactory.load()));
    broker = kit.createTestProbe();
    peer = kit.createTestProbe();
    produced = kit.createTestProbe();
    fetched = kit.createTestProbe();
    spawn();
  }

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  /** The test plays the peer, and the replica drops a response that comes after the timeout. */
  private void spawn() {
    spawnWithRequestTimeout(60_000);
  }

  private void spawnWithRequestTimeout(int requestTimeoutMs) {
    PartitionReplica.NodeContext node =
        new PartitionReplica.NodeContext(
            SELF,
            new ReplicaSettingsBuilder()
                .fetchMaxWaitMs(100)
                .requestTimeoutMs(requestTimeoutMs)
                .retryBackoffMs(20)
                .pendingMaxBytes(1 << 20)
                .retentionCheckMs(60_000)
                .build(),
            ThreadSafeThrottle.create(0, 2, MemoryBudget.unlimited()),
            disk.storage(() -> diskFull),
            (id, request) -> peer.getRef().tell(request),
            new LocalReplicas(),
            broker.getRef(),
            PartitionId::toString,
            new RequestGate(Authorizer.ALLOW_ALL, partition -> ""),
            new UnusedBackups());
    replica = kit.spawn(PartitionReplica.create(node, PARTITION));
  }

  private void sendView(int leader, int leaderEpoch, Integer... isr) {
    PartitionState state =
        new PartitionState(
            List.of(SELF, PEER),
            List.of(isr),
            List.of(),
            leader,
            leaderEpoch,
            ++partitionEpoch,
            false);
    replica.tell(
        new PartitionReplica.UpdateView(
            new PartitionView(
                PARTITION,
                state,
                10,
                "",
                ScenarioTopics.keepingAll(1, 1 << 20),
                Map.of(PEER, new Peer(/* brokerEpoch= */ 20, /* eligible= */ true, /* rack= */ "")),
                TopicRestoreState.NONE)));
  }

  private void lead(int epoch, Integer... isr) {
    sendView(SELF, epoch, isr);
    awaitDescribed(
        it -> {
          assertThat(it.leader()).as(it::toString).isTrue();
          assertThat(it.leaderEpoch()).as(it::toString).isEqualTo(epoch);
        });
  }

  private interface Check {
    void of(ReplicaMessage.Described described);
  }

  private ReplicaMessage.Described describe() {
    TestProbe<ReplicaMessage.Described> described = kit.createTestProbe();
    replica.tell(new ReplicaMessage.Describe(described.getRef()));
    return described.receiveMessage();
  }

  /**
   * A replica drops the request while it recovers its log, so this method soon asks again. All
   * attempts share a probe, so that a late response still counts.
   */
  private void awaitDescribed(Check check) {
    TestProbe<ReplicaMessage.Described> described = kit.createTestProbe();
    broker.awaitAssert(
        () -> {
          replica.tell(new ReplicaMessage.Describe(described.getRef()));
          check.of(described.receiveMessage(Duration.ofMillis(50)));
          return null;
        });
  }

  private void produce(Acks acks, ByteBuffer batch) {
    replica.tell(
        new ReplicaMessage.Ask(
            nextRequest++, new ProduceRequest(PARTITION, acks, batch), produced.getRef()));
  }

  private ProduceResponse produceResponse() {
    return (ProduceResponse) produced.receiveMessage().response();
  }

  private void fetchAsPeer(int epoch, long offset, int lastEpoch) {
    replica.tell(
        new ReplicaMessage.Ask(
            nextRequest++,
            new FetchRequest(
                new Fetcher.Follower(
                    PEER,
                    /* brokerEpoch= */ 20,
                    /* directoryId= */ null,
                    offset,
                    /* logStartOffset= */ 0,
                    /* highWatermark= */ Long.MAX_VALUE,
                    /* parked= */ false,
                    /* hasWaitingConsumers= */ false,
                    /* offsetsOnly= */ false),
                PARTITION,
                epoch,
                offset,
                lastEpoch,
                /* maxWaitMs= */ 0,
                /* minBytes= */ 1,
                /* maxBytes= */ 1 << 20),
            fetched.getRef()));
  }

  private FetchResponse fetchedByPeer(int epoch, long offset, int lastEpoch) {
    fetchAsPeer(epoch, offset, lastEpoch);
    return (FetchResponse) fetched.receiveMessage().response();
  }

  /** The fetch of this replica as a follower. */
  private ReplicaMessage.Ask ownFetch() {
    return peer
        .fishForMessage(
            Duration.ofSeconds(20),
            message ->
                message instanceof ReplicaMessage.Ask
                    ? FishingOutcomes.complete()
                    : FishingOutcomes.continueAndIgnore())
        .stream()
        .map(ReplicaMessage.Ask.class::cast)
        .findFirst()
        .orElseThrow();
  }

  private <T extends BrokerMessage> T expectSent(Class<T> type) {
    return broker
        .fishForMessage(
            Duration.ofSeconds(20),
            message ->
                type.isInstance(message)
                    ? FishingOutcomes.complete()
                    : FishingOutcomes.continueAndIgnore())
        .stream()
        .map(type::cast)
        .findFirst()
        .orElseThrow();
  }

  private static void respondTo(ReplicaMessage.Ask fetch, FetchResponse response) {
    fetch.replyTo().tell(new ReplicaMessage.Reply(fetch.requestId(), response));
  }

  private void awaitHeldWrite() {
    broker.awaitAssert(
        () -> {
          assertTrue(disk.hasPausedWrite());
          return null;
        });
  }

  @Test
  void a_leader_with_a_full_disk_rejects_producers_but_accepts_internal_writes_of_its_node() {
    lead(0, SELF);
    diskFull = "9 MiB left";

    produce(Acks.LEADER, batch("m"));

    ProduceResponse rejected = produceResponse();
    assertEquals(ErrorCode.DISK_FULL, rejected.error());
    assertEquals("9 MiB left", rejected.message());
    replica.tell(
        new LocalReplicas.Request(
            new ProduceRequest(PARTITION, Acks.LEADER, batch("commit")),
            true,
            response -> produced.getRef().tell(new ReplicaMessage.Reply(0, response))));
    assertEquals(ErrorCode.NONE, produceResponse().error());
  }

  @Test
  @Tag("long")
  void a_follower_with_a_full_disk_still_adopts_the_log_start_offset_of_its_leader() {
    sendView(PEER, 0, SELF, PEER);
    respondTo(
        ownFetch(),
        FetchResponse.of(
                /* highWatermark= */ 2, /* logStartOffset= */ 0, PEER, /* leaderEpoch= */ 0)
            .withRecords(storedBatch(0, 0, "m0", "m1")));
    ReplicaMessage.Ask fetchAfterAppend = ownFetch();
    diskFull = "9 MiB left";

    respondTo(
        fetchAfterAppend,
        FetchResponse.of(
                /* highWatermark= */ 2, /* logStartOffset= */ 1, PEER, /* leaderEpoch= */ 0)
            .withRecords(storedBatch(0, 2, "m2")));
    FetchRequest fetchAfterDeletion = (FetchRequest) ownFetch().request();

    assertEquals(2, fetchAfterDeletion.fetchOffset(), "the new record was not appended");
    assertEquals(1, describe().startOffset());
  }

  @Test
  @Tag("long")
  void a_follower_with_a_full_disk_appends_no_records_until_space_is_available() {
    sendView(PEER, 0, SELF, PEER);
    ReplicaMessage.Ask fetch = ownFetch();
    FetchResponse records =
        FetchResponse.of(
                /* highWatermark= */ 1, /* logStartOffset= */ 0, PEER, /* leaderEpoch= */ 0)
            .withRecords(storedBatch(0, 0, "m0"));
    diskFull = "9 MiB left";

    respondTo(fetch, records);

    ReplicaMessage.Ask again = ownFetch();
    assertEquals(0, ((FetchRequest) again.request()).fetchOffset());
    diskFull = null;
    respondTo(again, records);
    awaitDescribed(it -> assertEquals(1, it.endOffset()));
  }

  /** Checks rule (a) of "Rules for actors" in docs/internals/protocol.md. */
  @Test
  void an_append_is_neither_acknowledged_nor_committed_until_the_leader_has_stored_it() {
    lead(0, SELF, PEER);
    disk.pauseWrites();

    produce(Acks.LEADER, batch("m"));
    awaitHeldWrite();

    FetchResponse shown = fetchedByPeer(/* epoch= */ 0, /* offset= */ 0, /* lastEpoch= */ 0);
    assertTrue(shown.records().hasRemaining());
    assertEquals(0, shown.highWatermark());
    assertEquals(
        0, fetchedByPeer(/* epoch= */ 0, /* offset= */ 1, /* lastEpoch= */ 0).highWatermark());
    assertEquals(0, describe().endOffset());
    produced.expectNoMessage(Duration.ZERO);
    disk.resumeWrites();
    assertEquals(0, produceResponse().baseOffset());
    assertEquals(1, describe().endOffset());
    assertTrue(
        fetchedByPeer(/* epoch= */ 0, /* offset= */ 0, /* lastEpoch= */ 0)
            .records()
            .hasRemaining());
  }

  /** Checks rule (b) of "Rules for actors" in docs/internals/protocol.md. */
  @Test
  void a_promoted_follower_starts_leading_only_after_its_write_in_flight_completes() {
    sendView(PEER, 0, SELF, PEER);
    ReplicaMessage.Ask fetch = ownFetch();
    disk.pauseWrites();
    FetchResponse records =
        FetchResponse.of(
                /* highWatermark= */ 0, /* logStartOffset= */ 0, PEER, /* leaderEpoch= */ 0)
            .withRecords(storedBatch(0, 0, "m0"));
    respondTo(fetch, records);
    awaitHeldWrite();

    sendView(SELF, 1, SELF);
    produce(Acks.LEADER, batch("too early"));
    assertTrue(produceResponse().error().isRetriable());
    assertFalse(describe().leader());
    disk.resumeWrites();

    awaitDescribed(it -> assertTrue(it.leader()));
    produce(Acks.LEADER, batch("m1"));
    assertEquals(1, produceResponse().baseOffset());
  }

  /** Checks rule (c) of "Rules for actors" in docs/internals/protocol.md. */
  @Test
  void
      after_an_isr_expansion_times_out_the_leader_retries_and_commits_wait_for_the_proposed_member() {
    // The leader repeats its proposal only after the request timeout.
    kit.stop(replica);
    spawnWithRequestTimeout(200);
    lead(0, SELF);
    fetchAsPeer(/* epoch= */ 0, /* offset= */ 0, /* lastEpoch= */ -1);
    BrokerMessage.AskController proposal = expectSent(BrokerMessage.AskController.class);
    assertEquals(2, ((AlterPartition) proposal.request()).isr().size());

    proposal
        .replyTo()
        .tell(
            new ReplicaMessage.ControllerAnswered(
                proposal.requestId(),
                new ControllerResponse.Failed(ErrorCode.REQUEST_TIMED_OUT, "unknown")));
    BrokerMessage.AskController again = expectSent(BrokerMessage.AskController.class);
    produce(Acks.ALL, batch("m"));
    awaitDescribed(it -> assertEquals(1, it.endOffset()));

    assertEquals(proposal.request(), again.request());
    assertEquals(0, describe().highWatermark());
    produced.expectNoMessage(Duration.ZERO);
    fetchAsPeer(/* epoch= */ 0, /* offset= */ 1, /* lastEpoch= */ 0);
    assertEquals(ErrorCode.NONE, produceResponse().error());
  }

  /** Checks rule (d) of "Rules for actors" in docs/internals/protocol.md. */
  @Test
  void stale_and_duplicate_fetch_responses_are_ignored() {
    sendView(PEER, 0, SELF, PEER);
    ReplicaMessage.Ask fetch = ownFetch();
    FetchResponse records =
        FetchResponse.of(
                /* highWatermark= */ 0, /* logStartOffset= */ 0, PEER, /* leaderEpoch= */ 0)
            .withRecords(storedBatch(0, 0, "m0"));

    fetch.replyTo().tell(new ReplicaMessage.Reply(fetch.requestId() - 1, records));
    assertEquals(0, describe().endOffset());
    respondTo(fetch, records);
    respondTo(fetch, records);

    awaitDescribed(it -> assertEquals(1, it.endOffset()));
    assertEquals(0, describe().refusedBatches());
  }

  /** Checks rule (e) of "Rules for actors" in docs/internals/protocol.md. */
  @Test
  @Tag("long")
  void recovery_restores_leader_epochs_producer_state_and_the_high_watermark() {
    lead(3, SELF);
    produce(
        Acks.ALL,
        idempotentBatch(/* producerId= */ 9, /* producerEpoch= */ 0, /* sequence= */ 0, "once"));
    assertEquals(0, produceResponse().baseOffset());
    kit.stop(replica);

    spawn();
    lead(4, SELF);
    produce(
        Acks.ALL,
        idempotentBatch(/* producerId= */ 9, /* producerEpoch= */ 0, /* sequence= */ 0, "once"));

    assertEquals(0, produceResponse().baseOffset());
    ReplicaMessage.Described now = describe();
    assertEquals(1, now.endOffset());
    assertEquals(1, now.highWatermark());
    assertEquals(
        new FetchResponse.Diverging(3, 1),
        fetchedByPeer(/* epoch= */ 4, /* offset= */ 2, /* lastEpoch= */ 3).diverging(),
        "epoch 3 ends at 1");
  }

  /** Checks rule (f) of "Rules for actors" in docs/internals/protocol.md. */
  @Test
  void a_failed_write_stops_the_leader_and_fails_the_pending_produce_with_not_leader() {
    lead(0, SELF);
    disk.pauseWrites();
    produce(Acks.LEADER, batch("in flight"));
    awaitHeldWrite();
    produce(Acks.LEADER, batch("gathered"));
    disk.failWrites();
    disk.resumeWrites();

    assertEquals(ErrorCode.NONE, produceResponse().error());
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, produceResponse().error());
    assertEquals(0, expectSent(ReplicaNotice.ReplicaFailed.class).ledEpoch());
    broker.expectTerminated(replica);
  }

  /** Checks rule (f) of "Rules for actors" in docs/internals/protocol.md. */
  @Test
  void a_follower_whose_write_fails_notifies_its_broker_and_stops() {
    sendView(PEER, 0, SELF, PEER);
    ReplicaMessage.Ask fetch = ownFetch();
    disk.failWrites();
    FetchResponse records =
        FetchResponse.of(
                /* highWatermark= */ 0, /* logStartOffset= */ 0, PEER, /* leaderEpoch= */ 0)
            .withRecords(storedBatch(0, 0, "m0"));
    respondTo(fetch, records);

    assertEquals(-1, expectSent(ReplicaNotice.ReplicaFailed.class).ledEpoch());
    broker.expectTerminated(replica);
  }

  @Test
  void a_leader_that_stops_with_an_exception_reports_its_leader_epoch_to_the_broker() {
    lead(3, SELF);

    replica.tell(
        new LocalReplicas.Request(
            new ProduceRequest(PARTITION, Acks.LEADER, batch("m")),
            true,
            response -> {
              throw new IllegalStateException("fails as the test says");
            }));

    assertEquals(3, expectSent(ReplicaNotice.ReplicaFailed.class).ledEpoch());
    broker.expectTerminated(replica);
  }

  @Test
  void a_leader_that_violates_an_invariant_acknowledges_nothing_and_is_reported_to_its_broker()
      throws ReflectiveOperationException {
    lead(3, SELF);
    disk.pauseWrites();
    produce(Acks.ALL, batch("m"));
    awaitHeldWrite();

    LogState ofLaterEpoch =
        LogState.EMPTY.apply(ScenarioBatches.appended(0, storedBatch(/* epoch= */ 4, 0, "m")));
    replica.tell(ForgedLogNotices.persisted(PartitionReplica.class, ofLaterEpoch));

    ReplicaNotice.ReplicaFailed failure = expectSent(ReplicaNotice.ReplicaFailed.class);
    assertThat(failure.reason())
        .contains("LEADER_WRITES_IN_ITS_OWN_EPOCH (the log ends in epoch 4, leader epoch 3)");
    assertFalse(failure.damaged());
    broker.expectTerminated(replica);
    produced.expectNoMessage(Duration.ZERO);
  }

  /** Checks rule (g) of "Rules for actors" in docs/internals/protocol.md. */
  @Test
  void the_leader_does_not_modify_the_buffer_of_a_produce_request() {
    lead(5, SELF);
    produce(Acks.LEADER, batch("before"));
    produceResponse();
    ByteBuffer sent = batch("m");
    byte[] before = sent.array().clone();

    produce(Acks.LEADER, sent);

    assertEquals(1, produceResponse().baseOffset());
    assertArrayEquals(before, sent.array());
  }

  @Test
  @Tag("long")
  void s38_a_failed_append_stops_the_replica_and_is_absent_after_the_restart() {
    lead(0, SELF);
    produce(Acks.LEADER, batch("kept"));
    assertEquals(0, produceResponse().baseOffset());
    disk.failWrites();

    produce(Acks.LEADER, batch("lost"));
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, produceResponse().error());
    produce(Acks.LEADER, batch("later"));
    assertEquals(0, expectSent(ReplicaNotice.ReplicaFailed.class).ledEpoch());
    broker.expectTerminated(replica);
    produced.expectNoMessage(Duration.ZERO);
    disk.repair();
    spawn();
    lead(1, SELF);

    assertEquals(1, describe().endOffset());
    produce(Acks.LEADER, batch("after the repair"));
    assertEquals(1, produceResponse().baseOffset());
  }

  @Test
  @Tag("long")
  void a_disk_read_error_is_reported_once_despite_repeated_requests() {
    lead(0, SELF);
    produce(Acks.LEADER, batch("m0"));
    produceResponse();
    produce(Acks.LEADER, batch("m1"));
    produceResponse();
    kit.stop(replica);
    spawn();
    lead(1, SELF);
    disk.failReads();

    LoggingTestKit.error("cannot read")
        .withOccurrences(1)
        .expect(
            kit.system(),
            () -> {
              for (int offset : new int[] {0, 1, 0, 1}) {
                assertEquals(
                    ErrorCode.KAFKA_STORAGE_ERROR,
                    fetchedByPeer(/* epoch= */ 1, offset, /* lastEpoch= */ 0).error());
              }
              return null;
            });
  }
}
