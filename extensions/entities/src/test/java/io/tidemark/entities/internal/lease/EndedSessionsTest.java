package io.tidemark.entities.internal.lease;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.metadata.BrokerFixtures;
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
  private boolean revokes = true;

  private void change(UUID incarnation, boolean interrupted, boolean expired, long now) {
    RegisteredBroker broker =
        BrokerFixtures.broker(
            1,
            9,
            incarnation,
            new UUID(1, 0),
            "h:1",
            0,
            "",
            1 << 20,
            interrupted,
            false,
            interrupted,
            expired);
    broker = interrupted && revokes ? broker.asRevoked() : broker;
    sessions.metadataChanged(offset++, List.of(broker), now);
  }

  @Test
  void an_expired_broker_session_is_over_as_soon_as_the_lease_is_revoked() {
    change(FIRST, false, false, 0);
    assertFalse(sessions.isOver(FIRST, 0));
    change(FIRST, true, true, 10);
    assertTrue(sessions.isOver(FIRST, 10));
  }

  @Test
  void a_revoked_but_unexpired_broker_session_is_over_only_after_the_session_timeout() {
    change(FIRST, true, false, 10);
    change(FIRST, true, false, 1_000);
    assertFalse(sessions.isOver(FIRST, 10 + SESSION - 1));
    assertTrue(sessions.isOver(FIRST, 10 + SESSION));
  }

  @Test
  void fencing_a_broker_without_revoking_its_lease_does_not_end_its_session() {
    revokes = false;
    change(FIRST, true, true, 10);
    assertFalse(sessions.isOver(FIRST, 10 * SESSION));
  }

  @Test
  void stale_metadata_does_not_end_the_session_of_a_newer_broker_incarnation() {
    change(FIRST, false, false, 0);
    change(SECOND, false, false, 0);
    offset = 0;
    change(FIRST, false, false, 0);
    assertFalse(sessions.isOver(SECOND, SESSION));
  }

  @Test
  void the_session_of_a_replaced_broker_incarnation_is_over_only_after_the_session_timeout() {
    change(FIRST, false, false, 0);
    change(SECOND, false, false, 10);
    assertFalse(sessions.isOver(FIRST, 10 + SESSION - 1));
    assertTrue(sessions.isOver(FIRST, 10 + SESSION));
    assertFalse(sessions.isOver(SECOND, 10 + SESSION));
  }
}
