package io.tidemark.internal.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.BrokerLifecycle.Ask;
import io.tidemark.internal.broker.BrokerLifecycle.Phase;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BrokerRegistered;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import io.tidemark.internal.protocol.controller.MedianTime;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class BrokerLifecycleTest {
  private static final long SECOND = 1_000_000_000;
  private static final UUID FRESH = new UUID(9, 9);

  private final RegisterBroker registration =
      BrokerFixtures.registration(/* id= */ 1, new UUID(1, 1), new UUID(2, 2), /* clusterId= */ null, "127.0.0.1:1", /* livenessPort= */ 0, /* rack= */ "", /* maxMessageBytes= */ 2 << 20, /* clean= */ true, /* lost= */ List.of());
  private final BrokerLifecycle broker =
      new BrokerLifecycle(registration, new RequestIdGenerator(1));

  private Ask ask(long now) {
    return broker.due(7, now).orElseThrow();
  }

  private void answer(Ask ask, ControllerResponse response, long now) {
    broker.answered(ask.requestId(), response, FRESH, now);
  }

  private void register() {
    answer(ask(0), new BrokerRegistered(ErrorCode.NONE, 5), 0);
  }

  @Test
  void a_broker_retries_registration_with_the_same_incarnation_until_it_gets_a_response() {
    Ask first = ask(0);
    assertTrue(broker.due(0, SECOND / 2).isEmpty());

    Ask second = ask(SECOND);

    assertEquals(registration.at(7), first.request());
    assertEquals(registration.at(7), second.request());
  }

  @Test
  void heartbeats_of_a_registered_broker_carry_its_metadata_offset() {
    register();

    assertEquals(new Heartbeat(/* brokerId= */ 1, /* brokerEpoch= */ 5, /* metadataOffset= */ 7, /* wantShutdown= */ false, /* loaded= */ List.of(), ClockReading.NONE), ask(0).request());
    assertEquals(Phase.ALIVE, broker.phase());
  }

  @Test
  void a_late_response_to_a_retried_registration_is_accepted() {
    Ask slow = ask(0);
    broker.due(8, SECOND).orElseThrow();

    answer(slow, new BrokerRegistered(ErrorCode.NONE, 5), SECOND);

    assertEquals(Phase.ALIVE, broker.phase());
    assertEquals(5, broker.brokerEpoch());
  }

  @Test
  void a_response_to_the_registration_of_an_earlier_incarnation_is_ignored() {
    Ask earlier = ask(0);
    answer(ask(SECOND), new BrokerRegistered(ErrorCode.NONE, 5), SECOND);
    answer(ask(SECOND), new ControllerResponse.Failed(ErrorCode.STALE_BROKER_EPOCH, ""), SECOND);
    ask(SECOND);

    answer(earlier, new BrokerRegistered(ErrorCode.NONE, 5), SECOND);

    assertEquals(Phase.REGISTERING, broker.phase());
  }

  @Test
  void a_late_heartbeat_response_is_accepted_even_after_its_retry_has_failed() {
    register();
    broker.leave(0);
    Ask slow = ask(0);
    answer(ask(SECOND), new ControllerResponse.Failed(ErrorCode.REQUEST_TIMED_OUT, ""), SECOND);

    answer(slow, new HeartbeatAnswered(ErrorCode.NONE, true, true, MedianTime.NONE), SECOND);

    assertEquals(Phase.GONE, broker.phase());
  }

  @Test
  void a_broker_retries_at_once_when_the_controller_changes() {
    ask(0);

    broker.askAgain(1);

    assertEquals(registration.at(7), ask(1).request());
  }

  @Test
  void a_broker_whose_heartbeat_is_rejected_as_stale_registers_with_a_new_incarnation() {
    register();

    answer(ask(0), new ControllerResponse.Failed(ErrorCode.STALE_BROKER_EPOCH, "another one"), 0);

    RegisterBroker again = (RegisterBroker) ask(0).request();
    assertEquals(FRESH, again.incarnation());
    assertNotEquals(registration.incarnation(), again.incarnation());
    assertEquals(-1, broker.brokerEpoch());
  }

  @Test
  void a_broker_shuts_down_only_when_the_controller_allows_it() {
    register();
    broker.leave(0);

    Ask wanting = ask(0);
    answer(wanting, new HeartbeatAnswered(ErrorCode.NONE, false, false, MedianTime.NONE), 0);
    assertEquals(new Heartbeat(/* brokerId= */ 1, /* brokerEpoch= */ 5, /* metadataOffset= */ 7, /* wantShutdown= */ true, /* loaded= */ List.of(), ClockReading.NONE), wanting.request());
    assertEquals(Phase.LEAVING, broker.phase());
    answer(ask(SECOND), new HeartbeatAnswered(ErrorCode.NONE, true, true, MedianTime.NONE), SECOND);

    assertEquals(Phase.GONE, broker.phase());
    assertTrue(broker.due(7, 10 * SECOND).isEmpty());
  }

  @Test
  void a_broker_that_never_registered_shuts_down_immediately() {
    broker.leave(0);

    assertEquals(Phase.GONE, broker.phase());
  }
}
