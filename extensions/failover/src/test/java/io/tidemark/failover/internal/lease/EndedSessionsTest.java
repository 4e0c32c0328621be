package io.tidemark.failover.internal.lease;

import static io.tidemark.failover.internal.lease.LeaseFixtures.expired;
import static io.tidemark.failover.internal.lease.LeaseFixtures.registeredBroker;
import static io.tidemark.failover.internal.lease.LeaseFixtures.reportedDead;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class EndedSessionsTest {
  private static final long SESSION = 2_000;
  private static final UUID FIRST = new UUID(1, 1);
  private static final UUID SECOND = new UUID(1, 2);

  private final EndedSessions sessions = new EndedSessions(SESSION);

  private long offset;

  private static RegisteredBroker broker(UUID incarnation) {
    return registeredBroker(1, /* epoch= */ 9, incarnation, new UUID(1, 0));
  }

  private void changeAt(long now, RegisteredBroker broker) {
    sessions.applyMetadata(offset++, List.of(broker), now);
  }

  @Test
  void an_expired_broker_session_is_over_as_soon_as_the_lease_is_revoked() {
    changeAt(0, broker(FIRST));
    assertFalse(sessions.hasEnded(FIRST, 0));
    changeAt(10, expired(broker(FIRST)).asRevoked());
    assertTrue(sessions.hasEnded(FIRST, 10));
  }

  @Test
  void a_revoked_but_unexpired_broker_session_is_over_only_after_the_session_timeout() {
    changeAt(10, reportedDead(broker(FIRST)).asRevoked());
    changeAt(1_000, reportedDead(broker(FIRST)).asRevoked());
    assertFalse(sessions.hasEnded(FIRST, 10 + SESSION - 1));
    assertTrue(sessions.hasEnded(FIRST, 10 + SESSION));
  }

  @Test
  void fencing_a_broker_without_revoking_its_lease_does_not_end_its_session() {
    changeAt(10, expired(broker(FIRST)));
    assertFalse(sessions.hasEnded(FIRST, 10 * SESSION));
  }

  @Test
  void stale_metadata_does_not_end_the_session_of_a_newer_broker_incarnation() {
    changeAt(0, broker(FIRST));
    changeAt(0, broker(SECOND));
    offset = 0;
    changeAt(0, broker(FIRST));
    assertFalse(sessions.hasEnded(SECOND, SESSION));
  }

  @Test
  void the_session_of_a_replaced_broker_incarnation_is_over_only_after_the_session_timeout() {
    changeAt(0, broker(FIRST));
    changeAt(10, broker(SECOND));
    assertFalse(sessions.hasEnded(FIRST, 10 + SESSION - 1));
    assertTrue(sessions.hasEnded(FIRST, 10 + SESSION));
    assertFalse(sessions.hasEnded(SECOND, 10 + SESSION));
  }
}
