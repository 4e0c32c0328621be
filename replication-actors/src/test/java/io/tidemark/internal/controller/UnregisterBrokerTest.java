package io.tidemark.internal.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.controller.ControllerRequest.UnregisterBroker;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UnregisterBrokerTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1, 2);
  private final UnregisterBroker request = new UnregisterBroker(2);

  private void stopForLong() {
    cluster.reportCrash(2);
    cluster.now += 600 * ControllerFixture.SECOND;
  }

  @Test
  void a_stopped_broker_can_be_unregistered_and_may_register_again() {
    stopForLong();

    assertEquals(ErrorCode.NONE, cluster.errorOf(request));
    assertEquals(ErrorCode.NONE, cluster.errorOf(request));
    assertEquals(Set.of(1), cluster.image.brokers().keySet());

    cluster.restartCleanly(2, /* incarnation= */ 2);
    assertTrue(cluster.image.brokers().get(2).isEligible());
  }

  @Test
  void a_broker_cannot_be_unregistered_before_its_session_has_expired() {
    assertThat(cluster.errorMessageOf(request)).contains("may still run");
    cluster.reportCrash(2);
    assertThat(cluster.errorMessageOf(request)).contains("may still run");
  }

  @Test
  void a_broker_with_replicas_cannot_be_unregistered() {
    cluster.createTopic("orders", 2, Map.of());
    stopForLong();

    assertThat(cluster.errorMessageOf(request)).contains("partition 0 of topic 'orders'");
  }
}
