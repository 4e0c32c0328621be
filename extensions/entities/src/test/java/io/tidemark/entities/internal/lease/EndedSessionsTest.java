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
  void a_silent_broker_has_no_lease_once_it_is_revoked() {
    change(FIRST, false, false, 0);
    assertFalse(sessions.isOver(FIRST, 0));
    change(FIRST, true, true, 10);
    assertTrue(sessions.isOver(FIRST, 10));
  }

  @Test
  void a_broker_that_others_report_dead_may_live_for_a_session() {
    change(FIRST, true, false, 10);
    change(FIRST, true, false, 1_000);
    assertFalse(sessions.isOver(FIRST, 10 + SESSION - 1));
    assertTrue(sessions.isOver(FIRST, 10 + SESSION));
  }

  @Test
  void a_fence_alone_ends_no_session() {
    revokes = false;
    change(FIRST, true, true, 10);
    assertFalse(sessions.isOver(FIRST, 10 * SESSION));
  }

  @Test
  void stale_metadata_ends_no_session() {
    change(FIRST, false, false, 0);
    change(SECOND, false, false, 0);
    offset = 0;
    change(FIRST, false, false, 0);
    assertFalse(sessions.isOver(SECOND, SESSION));
  }

  @Test
  void a_broker_that_was_replaced_may_live_for_a_session() {
    change(FIRST, false, false, 0);
    change(SECOND, false, false, 10);
    assertFalse(sessions.isOver(FIRST, 10 + SESSION - 1));
    assertTrue(sessions.isOver(FIRST, 10 + SESSION));
    assertFalse(sessions.isOver(SECOND, 10 + SESSION));
  }
}
