package io.tidemark.internal.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.controller.ControllerFixture;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Broker 3 restarts while brokers 1 and 2 are in service. */
class PeerContactTrackerTest {
  private static final int NEW_PROCESS = 33;

  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);
  private final PeerContactTracker contacts = new PeerContactTracker(3, new UUID(3, NEW_PROCESS));

  private boolean wantsFence() {
    contacts.handleMetadataChange(controller.image);
    return contacts.wantsFence(controller.image);
  }

  private void reachFrom(int peer) {
    contacts.recordContact(controller.image.requireBroker(peer).address());
  }

  @Test
  void a_starting_broker_wants_the_fence_until_every_peer_in_service_has_reached_it() {
    reachFrom(1);
    assertThat(wantsFence()).isTrue();

    reachFrom(2);
    assertThat(wantsFence()).isFalse();
  }

  @Test
  void a_starting_broker_does_not_wait_for_a_fenced_peer() {
    reachFrom(1);

    controller.reportCrash(2);

    assertThat(wantsFence()).isFalse();
  }

  @Test
  void a_broker_that_has_been_in_service_returns_to_it_although_a_peer_has_not_reached_it() {
    controller.reportCrash(3);
    controller.restartCleanly(3, NEW_PROCESS);
    assertThat(wantsFence()).isFalse();

    controller.reportCrash(3);

    assertThat(wantsFence()).isFalse();
  }
}
