package io.tidemark.internal.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ChangeCall;
import io.tidemark.internal.protocol.controller.ChangeTicket;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartition;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterPartitions;
import io.tidemark.internal.protocol.controller.ControllerRequest.TicketedChange;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.Failed;
import io.tidemark.internal.protocol.controller.ControllerResponse.PartitionsAltered;
import io.tidemark.internal.retry.RequestIdGenerator;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ControllerRequestForwarderTest {
  private static final long SECOND = 1_000_000_000;

  private final ControllerRequestForwarder forwarder =
      new ControllerRequestForwarder(new RequestIdGenerator(1));
  private final List<BrokerEffect> out = new ArrayList<>();

  @BeforeEach
  void controllerKnown() {
    forwarder.handleControllerChange(true, 0, out);
  }

  @Test
  void a_request_is_retried_after_not_controller_but_not_after_unknown_topic() {
    AlterPartitionReassignment request = new AlterPartitionReassignment("none", 0, List.of(1));
    ControllerResponse unknown = new Failed(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "");
    forwarder.forward(7, request, 0, out);

    forwarder.handleResponse(
        new BrokerInput.ControllerResponded(1, new Failed(ErrorCode.NOT_CONTROLLER, "")), 0, out);
    forwarder.handleTimePassed(SECOND, out);
    forwarder.handleResponse(new BrokerInput.ControllerResponded(1, unknown), SECOND, out);

    assertEquals(
        List.of(
            new BrokerEffect.SendToController(1, request),
            new BrokerEffect.SendToController(1, request),
            new BrokerEffect.Respond(7, unknown)),
        out);
  }

  @Test
  void a_retried_request_fails_with_a_timeout_if_only_a_deposed_controller_responds() {
    forwarder.forward(7, new AlterPartitionReassignment("orders", 0, List.of(1)), 0, out);
    forwarder.handleTimePassed(3 * SECOND, out);
    forwarder.handleResponse(
        new BrokerInput.ControllerResponded(
            1, new Failed(ErrorCode.NOT_CONTROLLER, "it did nothing")),
        3 * SECOND,
        out);
    out.clear();

    forwarder.handleTimePassed(31 * SECOND, out);

    assertEquals(
        ErrorCode.REQUEST_TIMED_OUT, ((BrokerEffect.Respond) out.get(0)).response().error());
  }

  private void forwardChange(BooleanSupplier isSenderWaiting) {
    ChangeCall call = new ChangeCall(new UUID(1, 1), new ControllerRequest.DrainBroker(3));
    forwarder.forwardChange(7, call, isSenderWaiting, 0, out);
  }

  private void respondToLastRequest(ControllerResponse response) {
    long requestId = ((BrokerEffect.SendToController) out.getLast()).requestId();
    forwarder.handleResponse(new BrokerInput.ControllerResponded(requestId, response), 0, out);
  }

  private static ControllerResponse ticketOf(int epoch) {
    return new ControllerResponse.TicketIssued(ErrorCode.NONE, new ChangeTicket(epoch, 0, 0));
  }

  @Test
  void a_change_without_a_ticket_gets_one_and_keeps_its_id_when_that_expires() {
    ControllerResponse done = new ControllerResponse.Done(ErrorCode.NONE);
    forwardChange(() -> true);

    respondToLastRequest(ticketOf(1));
    respondToLastRequest(new ControllerResponse.TicketExpired(ErrorCode.REQUEST_TIMED_OUT));
    respondToLastRequest(ticketOf(2));
    respondToLastRequest(done);

    var first = (TicketedChange) ((BrokerEffect.SendToController) out.get(1)).request();
    var second = (TicketedChange) ((BrokerEffect.SendToController) out.get(3)).request();
    assertEquals(first.changeId(), second.changeId());
    assertEquals(2, second.ticket().epoch());
    assertEquals(List.of(new BrokerEffect.Respond(7, done)), out.subList(4, out.size()));
  }

  @Test
  void a_change_is_never_sent_if_its_sender_has_given_up_before_the_ticket_arrives() {
    AtomicBoolean isSenderWaiting = new AtomicBoolean(true);
    forwardChange(isSenderWaiting::get);
    isSenderWaiting.set(false);

    respondToLastRequest(ticketOf(1));
    forwarder.handleControllerChange(true, SECOND, out);
    forwarder.handleTimePassed(31 * SECOND, out);

    assertEquals(2, out.size());
    assertEquals(
        ErrorCode.REQUEST_TIMED_OUT, ((BrokerEffect.Respond) out.get(1)).response().error());
  }

  private static AlterPartition proposal(int partition) {
    return new AlterPartition(
        new PartitionId(new UUID(1, 1), partition),
        /* leaderId= */ 3,
        /* brokerEpoch= */ 5,
        /* leaderEpoch= */ 1,
        /* partitionEpoch= */ 1,
        /* isr= */ List.of(),
        /* recovering= */ false);
  }

  private static BrokerEffect controllerRequest(long requestId, AlterPartition... proposals) {
    return new BrokerEffect.SendToController(requestId, new AlterPartitions(List.of(proposals)));
  }

  @Test
  void an_isr_proposal_without_a_response_is_retried_and_then_fails_with_a_timeout() {
    forwarder.forward(7, proposal(0), 0, out);

    forwarder.handleTimePassed(2 * SECOND, out);
    forwarder.handleTimePassed(40 * SECOND, out);

    assertEquals(
        List.of(controllerRequest(1, proposal(0)), controllerRequest(1, proposal(0))),
        out.subList(0, 2));
    BrokerEffect.Respond response = (BrokerEffect.Respond) out.get(2);
    assertEquals(7, response.token());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, response.response().error());
  }

  @Test
  void isr_proposals_wait_for_the_batch_in_flight_and_each_gets_its_own_response() {
    ControllerResponse first = new Failed(ErrorCode.INELIGIBLE_REPLICA, "");
    ControllerResponse second = new Failed(ErrorCode.FENCED_LEADER_EPOCH, "");
    forwarder.forward(7, proposal(0), 0, out);
    forwarder.forward(8, proposal(1), 0, out);
    forwarder.forward(9, proposal(2), 0, out);

    forwarder.handleResponse(
        new BrokerInput.ControllerResponded(
            1, new PartitionsAltered(ErrorCode.NONE, List.of(first))),
        0,
        out);
    forwarder.handleResponse(
        new BrokerInput.ControllerResponded(
            2, new PartitionsAltered(ErrorCode.NONE, List.of(first, second))),
        0,
        out);

    assertEquals(
        List.of(
            controllerRequest(1, proposal(0)),
            new BrokerEffect.Respond(7, first),
            controllerRequest(2, proposal(1), proposal(2)),
            new BrokerEffect.Respond(8, first),
            new BrokerEffect.Respond(9, second)),
        out);
    assertTrue(forwarder.isIdle());
  }

  @Test
  void retried_isr_proposals_cause_no_extra_controller_requests_and_receive_the_late_response() {
    ControllerResponse response = new Failed(ErrorCode.INELIGIBLE_REPLICA, "");
    for (int token = 0; token < 6; token++) {
      forwarder.forward(token, proposal(token % 2), 0, out);
    }
    assertEquals(1, out.stream().filter(BrokerEffect.SendToController.class::isInstance).count());
    assertEquals(4, out.stream().filter(BrokerEffect.Respond.class::isInstance).count());
    out.clear();

    forwarder.handleResponse(
        new BrokerInput.ControllerResponded(
            1, new PartitionsAltered(ErrorCode.NONE, List.of(response))),
        SECOND,
        out);

    assertEquals(
        List.of(new BrokerEffect.Respond(4, response), controllerRequest(2, proposal(1))), out);
  }
}
