package io.tidemark.internal.controller.decision;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.protocol.UnexpectedServerError;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class FailedDecisionTest {
  private final ControllerFixture controller = ControllerFixture.withBrokers(1);
  private final List<RuntimeException> faults = new ArrayList<>();

  FailedDecisionTest() {
    controller.onFault = faults::add;
    controller.batches.clear();
  }

  private void assertFailedAlone() {
    assertEquals(1, faults.size());
    assertEquals(List.of(), controller.batches);
    assertEquals(1, controller.state(controller.createTopic("next", 1, Map.of())).leader());
  }

  /** DescribeQuorum stands for any kind of request that has no branch in the controller. */
  @Test
  void an_exception_while_handling_a_request_fails_only_that_request() {
    assertEquals(
        UnexpectedServerError.ERROR, controller.errorOf(new ControllerRequest.DescribeQuorum()));
    assertFailedAlone();
  }

  @Test
  void a_decision_appends_nothing_if_other_nodes_could_not_read_one_of_its_records() {
    controller.decide(
        changes -> {
          changes.add(new MetadataRecord.ProducerIdsGiven(7));
          changes.add(new MetadataRecord.ClusterNamed(null));
          return new ControllerResponse.Done(ErrorCode.NONE);
        });

    assertFailedAlone();
  }

  @Test
  void an_exception_in_the_self_healing_planner_does_not_stop_the_controller() {
    controller.planner =
        image -> {
          throw new IllegalStateException("a bug");
        };
    controller.addVoters(1);

    for (int i = 0; i < 1_000 && faults.isEmpty(); i++) {
      controller.now += ControllerFixture.SECOND;
      controller.batches.clear();
      controller.heal();
    }

    assertFailedAlone();
  }
}
