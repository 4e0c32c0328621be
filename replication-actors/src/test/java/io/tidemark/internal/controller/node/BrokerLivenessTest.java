package io.tidemark.internal.controller.node;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.metadata.MetadataSnapshotCodec;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RevokeLease;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.LeaderStarted;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

class BrokerLivenessTest {
  private final ControllerFixture controller =
      ControllerFixture.withBrokers(1, 2).withAkkaClusterOf(1);

  private RegisteredBroker broker(int id) {
    return controller.image.brokers().get(id);
  }

  private RevokeLease revocation(int broker, int heir) {
    return new RevokeLease(broker, heir, controller.image.nextOffset());
  }

  @Test
  void a_controller_does_not_count_its_own_process_pause_towards_session_timeouts() {
    controller.pause(3 * SECOND);
    controller.tick();
    assertFalse(broker(1).fenced() || broker(2).fenced());

    controller.heartbeat(1);
    controller.tickAt(controller.now + 2 * SECOND);
    assertFalse(broker(1).fenced());
    assertTrue(broker(2).fenced());
  }

  @Test
  void a_controller_whose_ticks_are_all_late_still_fences_a_silent_broker() {
    for (int tick = 0; tick < 11; tick++) {
      controller.pause(SECOND);
      controller.tick();
    }

    assertTrue(broker(1).fenced());
  }

  @Test
  void a_fenced_broker_stays_fenced_while_its_heartbeats_want_the_fence() {
    controller.reportCrash(2);

    controller.request(
        new Heartbeat(
            /* brokerId= */ 2,
            controller.brokerEpoch(2),
            controller.image.nextOffset(),
            /* wantFence= */ true,
            /* wantShutdown= */ false,
            /* loaded= */ List.of(),
            ClockReading.NONE));
    assertTrue(broker(2).fenced());

    controller.heartbeat(2);
    assertFalse(broker(2).fenced());
  }

  /** Broker 1 sends heartbeats and asks for its lease. Each second adds metadata. */
  private void runWithOffsets(int seconds, LongSupplier offsetOfBroker1) {
    for (int i = 0; i < seconds; i++) {
      controller.createTopic("topic-" + i, 1, Map.of());
      sendHeartbeats(offsetOfBroker1.getAsLong());
      controller.request(new ConfirmSession(1, new UUID(1, 1)));
      controller.tickAt(controller.now + SECOND);
    }
  }

  private void sendHeartbeats(long offsetOfBroker1) {
    controller.heartbeat(2);
    controller.request(
        new Heartbeat(
            /* brokerId= */ 1,
            controller.brokerEpoch(1),
            offsetOfBroker1,
            /* wantFence= */ false,
            /* wantShutdown= */ false,
            /* loaded= */ List.of(),
            ClockReading.NONE));
  }

  @Test
  void a_broker_that_sends_heartbeats_but_reads_no_metadata_is_fenced_until_it_catches_up() {
    long last = controller.image.nextOffset();

    runWithOffsets(6, () -> last);
    assertTrue(broker(1).fenced());
    assertFalse(broker(2).fenced());

    controller.heartbeat(1);
    assertFalse(broker(1).fenced());
  }

  @Test
  void a_broker_that_receives_no_responses_is_fenced_although_the_cluster_is_idle() {
    var renewal =
        new ConfirmSession(
            1, new UUID(1, 1), /* completesStart= */ false, /* missedResponse= */ true);
    controller.request(new ConfirmSession(1, new UUID(1, 1)));
    long last = controller.image.nextOffset();

    for (int second = 0; second < 3; second++) {
      sendHeartbeats(last);
      controller.request(renewal);
      controller.tickAt(controller.now + SECOND);
    }
    assertEquals(last + 1, controller.image.nextOffset(), "one record is enough");
    for (int second = 0; second < 3; second++) {
      sendHeartbeats(last);
      controller.tickAt(controller.now + SECOND);
    }

    assertTrue(broker(1).hasSessionExpired());
  }

  @Test
  void a_broker_whose_metadata_offset_lags_but_advances_is_not_fenced() {
    runWithOffsets(20, () -> controller.image.nextOffset() - 1);

    assertTrue(
        controller.batches.stream()
            .flatMap(List::stream)
            .noneMatch(MetadataRecord.BrokerFenced.class::isInstance));
  }

  @Test
  void a_broker_that_shuts_down_keeps_its_lease_although_its_last_heartbeat_was_behind() {
    long behind = controller.image.nextOffset() - 1;
    controller.request(
        new Heartbeat(
            /* brokerId= */ 1,
            controller.brokerEpoch(1),
            behind,
            /* wantFence= */ false,
            /* wantShutdown= */ true,
            /* loaded= */ List.of(),
            ClockReading.NONE));

    for (int second = 0; second < 10; second++) {
      assertEquals(ErrorCode.NONE, controller.errorOf(new ConfirmSession(1, new UUID(1, 1))));
      controller.tickAt(controller.now + SECOND);
    }

    controller.tickAt(controller.now + 2 * SECOND);
    assertTrue(broker(1).hasSessionExpired());
  }

  @Test
  void a_broker_counts_as_started_from_its_report_until_it_registers_again() {
    controller.request(new ConfirmSession(1, new UUID(1, 1)));
    assertFalse(broker(1).started());

    controller.request(
        new ConfirmSession(
            1, new UUID(1, 1), /* completesStart= */ true, /* missedResponse= */ false));
    controller.request(new ConfirmSession(1, new UUID(1, 1)));
    controller.tickAt(controller.now + 3 * SECOND);
    assertTrue(broker(1).hasSessionExpired() && broker(1).started());
    var snapshot = MetadataSnapshotCodec.encode(controller.image);
    assertEquals(broker(1), MetadataSnapshotCodec.load(snapshot, 99).brokers().get(1));

    var restart =
        ControllerFixture.registration(
            1, /* incarnation= */ 2, /* clean= */ true, /* directory= */ 7);
    controller.request(restart.withMetadataOffset(controller.image.nextOffset()));
    assertFalse(broker(1).started());
  }

  @Test
  void a_revoked_lease_is_never_confirmed_again() {
    controller.reportCrash(1);
    controller.request(revocation(1, 2));
    controller.heartbeat(1);

    assertFalse(broker(1).fenced());
    assertEquals(
        ErrorCode.STALE_BROKER_EPOCH, controller.errorOf(new ConfirmSession(1, new UUID(1, 1))));
    var snapshot = MetadataSnapshotCodec.encode(controller.image);
    assertTrue(MetadataSnapshotCodec.load(snapshot, 99).brokers().get(1).revoked());
  }

  @Test
  void a_broker_that_returns_before_the_revocation_keeps_its_lease() {
    controller.reportCrash(1);
    RevokeLease late = revocation(1, 2);
    controller.heartbeat(1);

    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, controller.errorOf(late));
    assertTrue(broker(1).mayHoldLease());
  }

  @Test
  void a_lease_revocation_from_before_a_controller_election_is_rejected() {
    RevokeLease late = revocation(1, 2);
    controller.image = controller.image.apply(late.metadataOffset(), new LeaderStarted(1, 2));
    controller.send(
        new ControllerInput.Activated(
            2, controller.image, controller.image.nextOffset(), /* wallClockMs= */ 0));

    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, controller.errorOf(late));
  }

  @Test
  void if_two_brokers_revoke_each_others_leases_only_the_first_revocation_succeeds() {
    RevokeLease second = revocation(2, 1);
    controller.request(revocation(1, 2));
    controller.request(second);

    assertTrue(broker(1).revoked());
    assertFalse(broker(2).revoked());
  }

  @Test
  void a_late_registration_of_a_dead_process_does_not_replace_its_successor() {
    var late =
        ControllerFixture.registration(
                1, /* incarnation= */ 2, /* clean= */ true, /* directory= */ 1)
            .withMetadataOffset(controller.image.nextOffset());
    controller.restartCleanly(1, /* incarnation= */ 3);

    assertEquals(ErrorCode.INVALID_UPDATE_VERSION, controller.errorOf(late));
    assertEquals(new UUID(1, 3), broker(1).incarnation());
    assertFalse(broker(1).fenced());
  }

  @Test
  void
      a_crash_report_does_not_end_the_lease_of_a_broker_that_had_recovered_from_an_expired_session() {
    controller.tickAt(controller.now + 3 * SECOND);
    assertTrue(broker(1).hasSessionExpired());
    controller.heartbeat(1);
    controller.reportCrash(1);

    assertFalse(broker(1).hasSessionExpired());
  }

  @Test
  void a_broker_that_is_wrongly_reported_dead_keeps_renewing_its_lease() {
    controller.reportCrash(1);

    for (int second = 0; second < 5; second++) {
      assertEquals(ErrorCode.NONE, controller.errorOf(new ConfirmSession(1, new UUID(1, 1))));
      controller.tickAt(controller.now + SECOND);
    }

    assertTrue(broker(1).isSuspected());
    controller.heartbeat(1);
    assertFalse(broker(1).fenced());
  }

  @Test
  void the_lease_of_a_crashed_broker_ends_when_its_session_expires() {
    controller.reportCrash(1);
    controller.tickAt(controller.now + 2 * SECOND);
    assertFalse(broker(1).hasSessionExpired());

    controller.tickAt(controller.now + 1);

    assertTrue(broker(1).hasSessionExpired());
    assertFalse(broker(1).expired(), "the status still shows a crash");
    assertEquals(
        ErrorCode.STALE_BROKER_EPOCH, controller.errorOf(new ConfirmSession(1, new UUID(1, 1))));
    var snapshot = MetadataSnapshotCodec.encode(controller.image);
    assertEquals(broker(1), MetadataSnapshotCodec.load(snapshot, 99).brokers().get(1));
  }

  @Test
  void a_broker_that_is_reported_dead_keeps_its_id_until_its_session_expires() {
    controller.reportCrash(1);
    var duplicate =
        ControllerFixture.registration(
            1, /* incarnation= */ 2, /* clean= */ true, /* directory= */ 7);

    assertEquals(
        ErrorCode.DUPLICATE_BROKER_REGISTRATION,
        controller.errorOf(duplicate.withMetadataOffset(controller.image.nextOffset())));

    controller.tickAt(controller.now + 3 * SECOND);
    assertEquals(
        ErrorCode.NONE,
        controller.errorOf(duplicate.withMetadataOffset(controller.image.nextOffset())));
  }

  @Test
  void a_new_controller_unfences_a_broker_without_waiting_for_it_to_read_a_further_record() {
    controller.reportCrash(1);
    controller.failOver();

    controller.heartbeat(1);

    assertFalse(broker(1).fenced());
  }

  @Test
  void a_broker_that_has_read_all_committed_metadata_is_not_fenced_while_a_commit_is_delayed() {
    long committed = controller.image.nextOffset();
    controller.holdCommits();
    controller.reportCrash(2);

    for (int second = 0; second < 6; second++) {
      sendHeartbeats(committed);
      controller.tickAt(controller.now + SECOND);
    }

    assertFalse(broker(1).fenced());
  }
}
