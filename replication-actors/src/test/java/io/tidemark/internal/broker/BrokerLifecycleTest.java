package io.tidemark.internal.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.BrokerLifecycle.OutgoingRequest;
import io.tidemark.internal.broker.BrokerLifecycle.Phase;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportLostLogs;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BrokerRegistered;
import io.tidemark.internal.protocol.controller.ControllerResponse.Done;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import io.tidemark.internal.protocol.controller.MedianTime;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BrokerLifecycleTest {
  private static final long SECOND = 1_000_000_000;
  private static final UUID FRESH = new UUID(9, 9);

  private final RegisterBroker registration =
      BrokerFixtures.registration(
          /* id= */ 1,
          new UUID(1, 1),
          new UUID(2, 2),
          /* clusterId= */ null,
          "127.0.0.1:1",
          /* livenessPort= */ 0,
          /* rack= */ "",
          /* maxMessageBytes= */ 2 << 20,
          /* clean= */ true,
          /* lost= */ List.of());
  private final BrokerLifecycle broker =
      new BrokerLifecycle(registration, new RequestIdGenerator(1));

  private OutgoingRequest nextRequest(long now) {
    return broker.pollRequest(7, /* wantFence= */ false, now).orElseThrow();
  }

  private void respond(OutgoingRequest request, ControllerResponse response, long now) {
    broker.handleResponse(request.requestId(), response, FRESH, now);
  }

  private void register() {
    respond(nextRequest(0), new BrokerRegistered(ErrorCode.NONE, 5), 0);
  }

  @Test
  void a_broker_retries_registration_with_the_same_incarnation_until_it_gets_a_response() {
    OutgoingRequest first = nextRequest(0);
    assertTrue(broker.pollRequest(0, /* wantFence= */ false, SECOND / 2).isEmpty());

    OutgoingRequest second = nextRequest(SECOND);

    assertEquals(registration.withMetadataOffset(7), first.request());
    assertEquals(registration.withMetadataOffset(7), second.request());
  }

  @Test
  void a_broker_with_very_many_lost_logs_reports_them_in_parts_and_registers_with_the_last() {
    List<PartitionId> lost =
        IntStream.range(0, 4_500).mapToObj(number -> new PartitionId(FRESH, number)).toList();
    var damaged =
        new BrokerLifecycle(
            BrokerFixtures.registration(
                1, FRESH, FRESH, null, "host:1", 0, "", 1 << 20, true, lost),
            new RequestIdGenerator(1));
    List<PartitionId> reported = new ArrayList<>();

    for (int part = 0; part < 2; part++) {
      OutgoingRequest report = damaged.pollRequest(7, false, 0).orElseThrow();
      reported.addAll(((ReportLostLogs) report.request()).registration().lost());
      // The second response is a duplicate, which must not confirm the next part.
      damaged.handleResponse(report.requestId(), new Done(ErrorCode.NONE), FRESH, 0);
      damaged.handleResponse(report.requestId(), new Done(ErrorCode.NONE), FRESH, 0);
    }
    reported.addAll(
        ((RegisterBroker) damaged.pollRequest(7, false, 0).orElseThrow().request()).lost());

    assertEquals(lost, reported);
  }

  @Test
  void heartbeats_of_a_registered_broker_carry_its_metadata_offset() {
    register();

    assertEquals(
        new Heartbeat(
            /* brokerId= */ 1,
            /* brokerEpoch= */ 5,
            /* metadataOffset= */ 7,
            /* wantFence= */ false,
            /* wantShutdown= */ false,
            /* loaded= */ List.of(),
            ClockReading.NONE),
        nextRequest(0).request());
    assertEquals(Phase.ALIVE, broker.phase());
  }

  @Test
  void a_late_response_to_a_retried_registration_is_accepted() {
    OutgoingRequest slow = nextRequest(0);
    broker.pollRequest(8, /* wantFence= */ false, SECOND).orElseThrow();

    respond(slow, new BrokerRegistered(ErrorCode.NONE, 5), SECOND);

    assertEquals(Phase.ALIVE, broker.phase());
    assertEquals(5, broker.brokerEpoch());
  }

  @Test
  void a_response_to_the_registration_of_an_earlier_incarnation_is_ignored() {
    OutgoingRequest earlier = nextRequest(0);
    respond(nextRequest(SECOND), new BrokerRegistered(ErrorCode.NONE, 5), SECOND);
    respond(
        nextRequest(SECOND),
        new ControllerResponse.Failed(ErrorCode.STALE_BROKER_EPOCH, ""),
        SECOND);
    nextRequest(SECOND);

    respond(earlier, new BrokerRegistered(ErrorCode.NONE, 5), SECOND);

    assertEquals(Phase.REGISTERING, broker.phase());
  }

  @Test
  void a_late_heartbeat_response_is_accepted_even_after_its_retry_has_failed() {
    register();
    broker.beginShutdown(0);
    OutgoingRequest slow = nextRequest(0);
    respond(
        nextRequest(SECOND),
        new ControllerResponse.Failed(ErrorCode.REQUEST_TIMED_OUT, ""),
        SECOND);

    respond(slow, new HeartbeatAnswered(ErrorCode.NONE, true, true, MedianTime.NONE), SECOND);

    assertEquals(Phase.SHUT_DOWN, broker.phase());
  }

  @Test
  void a_broker_retries_at_once_when_the_controller_changes() {
    nextRequest(0);

    broker.retryNow(1);

    assertEquals(registration.withMetadataOffset(7), nextRequest(1).request());
  }

  @Test
  void a_broker_whose_heartbeat_is_rejected_as_stale_registers_with_a_new_incarnation() {
    register();

    respond(
        nextRequest(0),
        new ControllerResponse.Failed(ErrorCode.STALE_BROKER_EPOCH, "another one"),
        0);

    RegisterBroker again = (RegisterBroker) nextRequest(0).request();
    assertEquals(FRESH, again.incarnation());
    assertNotEquals(registration.incarnation(), again.incarnation());
    assertEquals(-1, broker.brokerEpoch());
  }

  @Test
  void a_broker_shuts_down_only_when_the_controller_allows_it() {
    register();
    broker.beginShutdown(0);

    OutgoingRequest wanting = nextRequest(0);
    respond(wanting, new HeartbeatAnswered(ErrorCode.NONE, false, false, MedianTime.NONE), 0);
    assertEquals(
        new Heartbeat(
            /* brokerId= */ 1,
            /* brokerEpoch= */ 5,
            /* metadataOffset= */ 7,
            /* wantFence= */ false,
            /* wantShutdown= */ true,
            /* loaded= */ List.of(),
            ClockReading.NONE),
        wanting.request());
    assertEquals(Phase.SHUTTING_DOWN, broker.phase());
    respond(
        nextRequest(SECOND),
        new HeartbeatAnswered(ErrorCode.NONE, true, true, MedianTime.NONE),
        SECOND);

    assertEquals(Phase.SHUT_DOWN, broker.phase());
    assertTrue(broker.pollRequest(7, /* wantFence= */ false, 10 * SECOND).isEmpty());
  }

  @Test
  void a_broker_that_never_registered_shuts_down_immediately() {
    broker.beginShutdown(0);

    assertEquals(Phase.SHUT_DOWN, broker.phase());
  }

  @Test
  void a_registration_that_is_rejected_as_stale_is_repeated_with_the_losses_that_it_reported() {
    List<PartitionId> lostLogs = List.of(new PartitionId(new UUID(3, 3), 0));
    RegisterBroker afterCrash =
        BrokerFixtures.registration(
            /* id= */ 1,
            new UUID(1, 1),
            new UUID(2, 2),
            /* clusterId= */ null,
            "127.0.0.1:1",
            /* livenessPort= */ 0,
            /* rack= */ "",
            /* maxMessageBytes= */ 2 << 20,
            /* clean= */ false,
            lostLogs);
    var restarted = new BrokerLifecycle(afterCrash, new RequestIdGenerator(1));
    long requestId = restarted.pollRequest(7, /* wantFence= */ false, 0).orElseThrow().requestId();

    restarted.handleResponse(
        requestId, new ControllerResponse.Failed(ErrorCode.STALE_BROKER_EPOCH, ""), FRESH, 0);

    RegisterBroker again =
        (RegisterBroker)
            restarted.pollRequest(7, /* wantFence= */ false, 0).orElseThrow().request();
    assertFalse(again.clean());
    assertEquals(lostLogs, again.lost());
  }
}
