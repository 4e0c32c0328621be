package io.tidemark.internal.controller.actor;

import static io.tidemark.internal.controller.actor.CandidacyDelay.DELAY_NANOS;
import static io.tidemark.internal.controller.actor.CandidacyDelay.ELECTION_GAP_NANOS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CandidacyDelayTest {
  private final CandidacyDelay delay = new CandidacyDelay();

  @Test
  void a_node_that_peers_cannot_reach_asks_for_votes_only_if_nobody_else_wins_in_time() {
    assertFalse(delay.allowsRequestAt(0));
    assertFalse(delay.allowsRequestAt(DELAY_NANOS - 1));
    assertTrue(delay.allowsRequestAt(DELAY_NANOS));
  }

  @Test
  void the_delay_applies_again_in_a_later_election() {
    delay.allowsRequestAt(0);
    delay.allowsRequestAt(DELAY_NANOS);

    assertFalse(delay.allowsRequestAt(DELAY_NANOS + ELECTION_GAP_NANOS + 1));
  }
}
