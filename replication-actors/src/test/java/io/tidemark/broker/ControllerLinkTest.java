package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.protocol.ControllerRequest.AlterPartition;
import io.tidemark.protocol.ControllerRequest.AlterPartitionReassignment;
import io.tidemark.protocol.ControllerResponse;
import io.tidemark.protocol.ControllerResponse.Failed;
import io.tidemark.protocol.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ControllerLinkTest {
  private static final long SECOND = 1_000_000_000;

  private long lastId;
  private final ControllerLink link = new ControllerLink(() -> ++lastId);
  private final List<BrokerEffect> out = new ArrayList<>();

  @BeforeEach
  void controllerKnown() {
    link.controllerMoved(true, 0, out);
  }

  @Test
  void a_request_is_repeated_for_another_controller_but_not_for_an_unknown_topic() {
    AlterPartitionReassignment request = new AlterPartitionReassignment("none", 0, List.of(1));
    ControllerResponse unknown = new Failed(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "");
    link.ask(7, request, 0, out);

    link.answered(1, new Failed(ErrorCode.NOT_CONTROLLER, ""), 0, out);
    link.timePassed(SECOND, out);
    link.answered(1, unknown, SECOND, out);

    assertEquals(
        List.of(
            new BrokerEffect.AskController(1, request),
            new BrokerEffect.AskController(1, request),
            new BrokerEffect.Answer(7, unknown)),
        out);
  }

  @Test
  void a_proposal_without_an_answer_is_given_back_to_its_leader_as_unknown() {
    PartitionId partition = new PartitionId(new UUID(1, 1), 0);
    link.ask(7, new AlterPartition(partition, 3, 5, 1, 1, List.of(), false), 0, out);

    link.timePassed(2 * SECOND, out);
    link.timePassed(40 * SECOND, out);

    assertEquals(2, out.size());
    BrokerEffect.Answer answer = (BrokerEffect.Answer) out.get(1);
    assertEquals(7, answer.token());
    assertEquals(ErrorCode.REQUEST_TIMED_OUT, answer.response().error());
  }
}
