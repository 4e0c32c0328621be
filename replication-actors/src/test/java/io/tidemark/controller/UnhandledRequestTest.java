package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.protocol.ControllerRequest;
import org.junit.jupiter.api.Test;

class UnhandledRequestTest {
  /** DescribeQuorum stands for any kind of request that has no branch in the controller. */
  @Test
  void a_request_without_a_branch_fails_loudly() {
    ControllerFixture controller = ControllerFixture.withBrokers(1);
    int batches = controller.batches.size();

    assertThrows(
        IllegalArgumentException.class,
        () -> controller.ask(new ControllerRequest.DescribeQuorum()));
    assertEquals(batches, controller.batches.size());
  }
}
