package io.tidemark.internal.controller;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.controller.decision.ControllerInput.Activated;
import io.tidemark.internal.controller.decision.ControllerInput.Deactivated;
import io.tidemark.internal.controller.healing.HealingSettings;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest.BrokerDied;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmForeignEpoch;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.InitProducerId;
import io.tidemark.internal.protocol.controller.ControllerResponse.BrokerRegistered;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import io.tidemark.internal.protocol.controller.ControllerResponse.ProducerIdGiven;
import io.tidemark.internal.protocol.controller.ControllerResponse.SessionConfirmed;
import io.tidemark.internal.protocol.controller.MedianTime;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.LeaderStarted;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ControllerCoreTest {

  @Test
  void a_quorum_control_record_advances_the_offset_from_which_broker_epochs_are_assigned() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    long offset = controller.image.nextOffset();
    controller.image = controller.image.apply(offset, new LeaderStarted(-1, 1));

    controller.send(new ControllerInput.ControlRecordAppended(offset));
    controller.start(2);

    assertEquals(offset + 1, controller.brokerEpoch(2), "a broker's epoch is its record's offset");
  }

  @Test
  void an_inactive_controller_rejects_requests_with_not_controller() {
    ControllerFixture controller = new ControllerFixture();
    controller.send(new Deactivated());
    assertEquals(ErrorCode.NOT_CONTROLLER, controller.errorOf(new InitProducerId()));
    assertEquals(
        ErrorCode.NOT_CONTROLLER,
        controller.register(1, /* incarnation= */ 1, /* clean= */ true).error());
  }

  @Test
  void a_registration_with_a_foreign_cluster_id_is_rejected_and_the_own_cluster_id_is_accepted() {
    ControllerFixture controller = new ControllerFixture();
    UUID foreign = new UUID(9, 9);
    assertEquals(
        ErrorCode.INCONSISTENT_CLUSTER_ID,
        controller.errorOf(
            ControllerFixture.registration(
                1, /* incarnation= */ 1, /* clean= */ true, /* directory= */ 1, foreign)));
    assertNull(controller.image.clusterId());

    controller.register(1, /* incarnation= */ 1, /* clean= */ true);
    UUID own = controller.image.clusterId();

    assertEquals(new UUID(1, 1), own);
    assertEquals(
        ErrorCode.INCONSISTENT_CLUSTER_ID,
        controller.errorOf(
            ControllerFixture.registration(
                2, /* incarnation= */ 1, /* clean= */ true, /* directory= */ 2, foreign)));
    assertEquals(
        ErrorCode.NONE,
        controller.errorOf(
            ControllerFixture.registration(
                2, /* incarnation= */ 1, /* clean= */ true, /* directory= */ 2, own)));
    controller.register(1, /* incarnation= */ 2, /* clean= */ true);
    assertEquals(own, controller.image.clusterId());
  }

  @Test
  void a_response_is_sent_only_after_its_records_are_committed() {
    ControllerFixture controller = new ControllerFixture();
    controller.holdCommits();
    long token = controller.submit(new InitProducerId());
    assertNull(controller.responses.get(token));
    controller.commitAll();
    assertEquals(new ProducerIdGiven(ErrorCode.NONE, 0), controller.responses.get(token));
  }

  @Test
  void a_response_without_a_change_waits_until_the_state_it_reports_is_committed() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    controller.holdCommits();
    controller.submit(new CreateTopic(controller.newTopicId(), "orders", 1, 1, Map.of()));
    long again =
        controller.submit(new CreateTopic(controller.newTopicId(), "orders", 1, 1, Map.of()));
    assertNull(controller.responses.get(again));
    controller.commitAll();
    assertEquals(ErrorCode.TOPIC_ALREADY_EXISTS, controller.responses.get(again).error());
  }

  @Test
  void a_heartbeat_is_answered_at_once_unless_it_reports_an_uncommitted_change() {
    ControllerFixture controller = ControllerFixture.withBrokers(1, 2);
    controller.holdCommits();
    controller.submit(new InitProducerId());
    assertEquals(
        heartbeatResponse(/* fenced= */ false, /* mayStop= */ false), controller.heartbeat(1));
    assertNull(controller.requestShutdown(1));
    assertNull(controller.requestShutdown(1), "the repeated one tells of the same record");
    assertEquals(
        heartbeatResponse(/* fenced= */ false, /* mayStop= */ false), controller.heartbeat(2));
  }

  @Test
  void confirming_a_session_appends_no_record() {
    ControllerFixture controller = ControllerFixture.withBrokers(1).withAkkaClusterOf(1);
    controller.holdCommits();
    long token = controller.submit(new ConfirmSession(1, new UUID(1, 1)));
    assertEquals(new SessionConfirmed(ErrorCode.NONE, 2_000), controller.responses.get(token));
  }

  @Test
  void a_leader_epoch_is_confirmed_as_foreign_only_after_the_quorum_commits_a_record() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    PartitionId orders = controller.createTopic("orders", 1, Map.of());
    int next = controller.state(orders).leaderEpoch() + 1;
    controller.holdCommits();
    long token = controller.submit(new ConfirmForeignEpoch("orders", orders, next));
    assertNull(controller.responses.get(token), "a controller that was replaced must not answer");
    controller.commitAll();
    assertEquals(ErrorCode.NONE, controller.responses.get(token).error());
  }

  @Test
  void an_epoch_is_not_confirmed_as_foreign_if_it_was_reached_or_the_topic_does_not_match() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    PartitionId orders = controller.createTopic("orders", 1, Map.of());
    int epoch = controller.state(orders).leaderEpoch();
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        controller.errorOf(new ConfirmForeignEpoch("orders", orders, epoch)));
    assertEquals(
        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
        controller.errorOf(new ConfirmForeignEpoch("other", orders, epoch + 1)));
  }

  @Test
  void confirming_a_session_restarts_its_timeout() {
    ControllerFixture controller = ControllerFixture.withBrokers(1).withAkkaClusterOf(1);
    controller.now += SECOND;
    controller.request(new ConfirmSession(1, new UUID(1, 1)));
    controller.tickAt(controller.now + 2 * SECOND);
    assertFalse(controller.image.brokers().get(1).fenced());
    controller.tickAt(controller.now + 1);
    assertTrue(controller.image.brokers().get(1).fenced());
  }

  @Test
  void an_expired_session_and_the_session_of_another_incarnation_are_not_confirmed() {
    ControllerFixture controller = ControllerFixture.withBrokers(1).withAkkaClusterOf(1);
    assertEquals(
        ErrorCode.BROKER_ID_NOT_REGISTERED,
        controller.errorOf(new ConfirmSession(1, new UUID(1, 2))));
    assertEquals(
        ErrorCode.BROKER_ID_NOT_REGISTERED,
        controller.errorOf(new ConfirmSession(2, new UUID(2, 1))));
    controller.tickAt(controller.now + 3 * SECOND);
    assertEquals(
        ErrorCode.STALE_BROKER_EPOCH, controller.errorOf(new ConfirmSession(1, new UUID(1, 1))));
    controller.heartbeat(1);
    assertEquals(
        ErrorCode.NONE,
        controller.errorOf(new ConfirmSession(1, new UUID(1, 1))),
        "nobody has taken over");
  }

  @Test
  void the_metadata_says_whether_a_broker_was_fenced_for_missed_heartbeats() {
    ControllerFixture controller = ControllerFixture.withBrokers(1, 2);
    controller.reportCrash(1);
    assertTrue(controller.image.brokers().get(1).interrupted());
    assertFalse(controller.image.brokers().get(1).expired());
    controller.tickAt(controller.now + 3 * SECOND);
    assertTrue(controller.image.brokers().get(2).expired());
    controller.heartbeat(2);
    assertFalse(controller.image.brokers().get(2).fenced());
    assertTrue(controller.image.brokers().get(2).expired(), "until it registers again");
    controller.start(1);
    assertTrue(controller.image.brokers().get(1).interrupted(), "the same incarnation");
    controller.restartCleanly(1, /* incarnation= */ 2);
    assertFalse(controller.image.brokers().get(1).interrupted());
  }

  @Test
  void a_deposed_controller_fails_pending_requests() {
    ControllerFixture controller = new ControllerFixture();
    controller.holdCommits();
    long token = controller.submit(new InitProducerId());
    controller.send(new Deactivated());
    assertEquals(ErrorCode.NOT_CONTROLLER, controller.responses.get(token).error());
    controller.commitAll();
  }

  @Test
  void pending_responses_are_bounded_and_heartbeats_still_renew_sessions_at_the_limit() {
    ControllerFixture controller =
        new ControllerFixture(
            new ControllerSettings(
                Duration.ofSeconds(2),
                /* maxPendingReplies= */ 2,
                ControllerSettings.DEFAULT.maxBatchRecords(),
                Duration.ofSeconds(30),
                Map.of(),
                HealingSettings.DEFAULT,
                /* raiseFeatureLevelAfter= */ ControllerSettings.NEVER));
    controller.start(1);
    controller.holdCommits();
    controller.submit(new InitProducerId());
    controller.submit(new InitProducerId());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, controller.errorOf(new InitProducerId()));
    controller.now += SECOND;
    assertEquals(
        ErrorCode.REQUEST_TIMED_OUT,
        controller.errorOf(heartbeat(1, controller.brokerEpoch(1), /* offset= */ 0)));
    controller.tickAt(controller.now + 2 * SECOND);
    assertEquals(false, controller.image.brokers().get(1).fenced());
  }

  @Test
  void a_heartbeat_unfences_a_broker_even_when_the_queue_of_pending_responses_is_full() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    controller.tickAt(controller.now + 60 * SECOND);
    controller.holdCommits();
    for (int i = 0; i < ControllerSettings.DEFAULT.maxPendingReplies(); i++) {
      controller.submit(new InitProducerId());
    }
    assertTrue(controller.image.brokers().get(1).fenced());

    var heartbeat = heartbeat(1, controller.brokerEpoch(1), controller.image.nextOffset());

    assertEquals(ErrorCode.REQUEST_TIMED_OUT, controller.errorOf(heartbeat));
    assertFalse(controller.image.brokers().get(1).fenced());
  }

  @Test
  void a_repeated_registration_of_the_same_incarnation_is_idempotent() {
    ControllerFixture controller = new ControllerFixture();
    BrokerRegistered first =
        (BrokerRegistered) controller.register(1, /* incarnation= */ 1, /* clean= */ true);
    assertEquals(first, controller.register(1, /* incarnation= */ 1, /* clean= */ true));
    assertEquals(1, controller.batches.size());
    assertEquals(1, first.brokerEpoch());
  }

  @Test
  void a_registration_with_another_directory_is_rejected_while_the_broker_is_alive() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    assertEquals(
        ErrorCode.DUPLICATE_BROKER_REGISTRATION,
        controller
            .register(1, /* incarnation= */ 2, /* clean= */ true, /* directory= */ 9)
            .error());
    controller.now += 3 * SECOND;
    assertEquals(
        ErrorCode.NONE,
        controller
            .register(1, /* incarnation= */ 2, /* clean= */ true, /* directory= */ 9)
            .error());
  }

  @Test
  void
      a_duplicate_broker_id_is_rejected_permanently_once_the_original_stays_alive_for_a_full_session() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    var copy = BrokerFixtures.registration(/* id= */ 1, new UUID(1, 2), new UUID(9, 0), "other:1");

    for (int tenths = 0; tenths <= 20; tenths++) {
      assertEquals(ErrorCode.DUPLICATE_BROKER_REGISTRATION, controller.register(copy).error());
      controller.now += SECOND / 10;
      controller.heartbeat(1);
    }

    assertEquals(ErrorCode.FENCED_INSTANCE_ID, controller.register(copy).error());
  }

  @Test
  void a_registration_with_another_directory_is_never_a_clean_restart() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    PartitionId partition = controller.createTopic("orders", 1, Map.of());
    controller.reportCrash(1);
    assertEquals(List.of(1), controller.state(partition).elr());
    controller.tickAt(controller.now + 3 * SECOND);
    controller.register(1, /* incarnation= */ 2, /* clean= */ true, /* directory= */ 9);
    assertEquals(List.of(), controller.state(partition).elr());
  }

  @Test
  void a_new_incarnation_never_leads_in_an_old_epoch() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    PartitionId partition = controller.createTopic("orders", 1, Map.of());
    PartitionState before = controller.state(partition);
    controller.register(1, /* incarnation= */ 2, /* clean= */ true);
    List<MetadataRecord> batch = controller.batches.get(controller.batches.size() - 1);
    assertEquals(3, batch.size(), "fenced, partition changed and registered in one batch");
    assertEquals(PartitionState.NO_LEADER, controller.state(partition).leader());
    controller.heartbeat(1);
    controller.compareEqualLogs(1);
    assertEquals(1, controller.state(partition).leader());
    assertEquals(before.leaderEpoch() + 2, controller.state(partition).leaderEpoch());
  }

  @Test
  void heartbeats_of_unknown_and_old_incarnations_are_rejected() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    assertEquals(
        ErrorCode.BROKER_ID_NOT_REGISTERED,
        controller.errorOf(heartbeat(7, /* epoch= */ 0, /* offset= */ 99)));
    long old = controller.brokerEpoch(1);
    controller.register(1, /* incarnation= */ 2, /* clean= */ true);
    assertEquals(
        ErrorCode.STALE_BROKER_EPOCH, controller.errorOf(heartbeat(1, old, /* offset= */ 99)));
  }

  @Test
  void a_broker_stays_fenced_until_it_has_read_its_registration() {
    ControllerFixture controller = new ControllerFixture();
    controller.register(1, /* incarnation= */ 1, /* clean= */ true);
    long epoch = controller.brokerEpoch(1);
    assertEquals(
        heartbeatResponse(/* fenced= */ true, /* mayStop= */ false),
        controller.request(heartbeat(1, epoch, epoch)));
    assertEquals(
        heartbeatResponse(/* fenced= */ false, /* mayStop= */ false),
        controller.request(heartbeat(1, epoch, epoch + 1)));
  }

  @Test
  void a_broker_that_misses_its_heartbeats_is_fenced_and_loses_its_leaderships() {
    ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    int leader = controller.state(partition).leader();
    controller.run(2 * SECOND + 1, IntStream.of(1, 2, 3).filter(id -> id != leader).toArray());
    assertTrue(controller.image.brokers().get(leader).fenced());
    assertNotEquals(leader, controller.state(partition).leader());
    assertEquals(2, controller.state(partition).isr().size());
  }

  @Test
  void brokers_whose_sessions_expire_together_are_fenced_in_one_step() {
    ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    int epoch = controller.state(partition).partitionEpoch();
    controller.tickAt(controller.now + 3 * SECOND);
    assertEquals(List.of(), controller.state(partition).isr());
    assertEquals(3, controller.state(partition).elr().size());
    assertEquals(epoch + 1, controller.state(partition).partitionEpoch());
  }

  @Test
  void after_all_disks_were_reset_to_a_snapshot_no_producer_id_is_assigned_again() {
    long noon = Instant.parse("2027-03-01T12:00:00Z").toEpochMilli();

    List<Long> lost = producerIdsFromSnapshot(noon);

    assertTrue(Collections.disjoint(lost, producerIdsFromSnapshot(noon + 1_000)));
  }

  /** Returns the first IDs of a controller that always starts from the same metadata. */
  private static List<Long> producerIdsFromSnapshot(long wallClockMs) {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    controller.send(new Activated(2, controller.image, controller.image.nextOffset(), wallClockMs));
    return Stream.generate(() -> (ProducerIdGiven) controller.request(new InitProducerId()))
        .limit(200)
        .map(ProducerIdGiven::producerId)
        .toList();
  }

  @Test
  void a_new_controller_gives_every_broker_a_full_session() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    controller.now += 10 * SECOND;
    controller.send(
        new Activated(2, controller.image, controller.image.nextOffset(), /* wallClockMs= */ 0));
    controller.tickAt(controller.now + 2 * SECOND);
    assertEquals(false, controller.image.brokers().get(1).fenced());
    controller.tickAt(controller.now + 1);
    assertEquals(true, controller.image.brokers().get(1).fenced());
  }

  @Test
  void a_crash_report_for_an_older_incarnation_is_ignored() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    UUID old = controller.image.brokers().get(1).incarnation();
    controller.restartCleanly(1, /* incarnation= */ 2);
    assertEquals(ErrorCode.NONE, controller.errorOf(new BrokerDied(1, old)));
    assertEquals(false, controller.image.brokers().get(1).fenced());
  }

  @Test
  void a_late_heartbeat_does_not_unfence_a_dead_broker() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    Heartbeat underWay = heartbeat(1, controller.brokerEpoch(1), controller.image.nextOffset());
    controller.reportCrash(1);
    controller.request(underWay);
    assertEquals(true, controller.image.brokers().get(1).fenced());
    controller.heartbeat(1);
    assertEquals(false, controller.image.brokers().get(1).fenced());
  }

  @Test
  void a_stopping_broker_hands_over_its_leaderships_and_then_may_shut_down() {
    ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);
    PartitionId partition = controller.createTopic("orders", 3, Map.of());
    int leader = controller.state(partition).leader();
    assertEquals(
        heartbeatResponse(/* fenced= */ false, /* mayStop= */ true),
        controller.requestShutdown(leader));
    assertNotEquals(leader, controller.state(partition).leader());
    assertEquals(false, controller.state(partition).isr().contains(leader));
    controller.heartbeat(leader);
    assertEquals(true, controller.image.brokers().get(leader).shuttingDown());
    assertEquals(ErrorCode.INELIGIBLE_REPLICA, controller.proposeIsr(partition, List.of(1, 2, 3)));
  }

  @Test
  void the_only_isr_member_may_shut_down_and_joins_the_elr_once_it_is_fenced() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    PartitionId partition = controller.createTopic("orders", 1, Map.of());
    assertEquals(
        heartbeatResponse(/* fenced= */ false, /* mayStop= */ true), controller.requestShutdown(1));
    assertEquals(List.of(1), controller.state(partition).isr());
    assertEquals(1, controller.state(partition).leader());
    controller.reportCrash(1);
    assertEquals(List.of(1), controller.state(partition).elr());
    controller.restartCleanly(1, /* incarnation= */ 2);
    controller.compareEqualLogs(1);
    assertEquals(1, controller.state(partition).leader());
  }

  @Test
  void producer_ids_are_never_given_twice_across_controllers() {
    ControllerFixture controller = new ControllerFixture();
    assertEquals(new ProducerIdGiven(ErrorCode.NONE, 0), controller.request(new InitProducerId()));
    assertEquals(new ProducerIdGiven(ErrorCode.NONE, 1), controller.request(new InitProducerId()));
    assertEquals(1, controller.batches.size());
    controller.send(
        new Activated(2, controller.image, controller.image.nextOffset(), /* wallClockMs= */ 0));
    for (int id = 1_000; id <= 2_000; id++) {
      assertEquals(
          new ProducerIdGiven(ErrorCode.NONE, id), controller.request(new InitProducerId()));
    }
    assertEquals(3, controller.batches.size());
  }

  private static Heartbeat heartbeat(int broker, long epoch, long offset) {
    return new Heartbeat(
        broker,
        epoch,
        offset,
        /* wantFence= */ false,
        /* wantShutdown= */ false,
        /* loaded= */ List.of(),
        ClockReading.NONE);
  }

  private static HeartbeatAnswered heartbeatResponse(boolean fenced, boolean mayStop) {
    return new HeartbeatAnswered(ErrorCode.NONE, fenced, mayStop, MedianTime.NONE);
  }
}
