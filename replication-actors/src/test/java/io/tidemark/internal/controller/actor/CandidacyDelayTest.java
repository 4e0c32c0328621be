package io.tidemark.internal.controller.actor;

import static io.tidemark.internal.controller.actor.CandidacyDelay.DELAY_NANOS;
import static io.tidemark.internal.controller.actor.CandidacyDelay.ELECTION_GAP_NANOS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class CandidacyDelayTest {
  private static final int EPOCH = 5;

  private final CandidacyDelay delay = new CandidacyDelay();

  @Test
  void a_pre_vote_is_allowed_only_after_the_candidacy_delay() {
    assertFalse(delay.allowsPreVote(EPOCH, 0));
    assertFalse(delay.allowsPreVote(EPOCH, DELAY_NANOS - 1));
    assertTrue(delay.allowsPreVote(EPOCH, DELAY_NANOS));
  }

  @Test
  void the_delay_applies_again_when_the_next_controller_fails() {
    delay.allowsPreVote(EPOCH, 0);

    assertFalse(delay.allowsPreVote(EPOCH + 1, DELAY_NANOS));
  }

  @Test
  void the_delay_applies_again_in_a_later_election_of_the_same_epoch() {
    delay.allowsPreVote(EPOCH, 0);
    delay.allowsPreVote(EPOCH, DELAY_NANOS);

    assertFalse(delay.allowsPreVote(EPOCH, DELAY_NANOS + ELECTION_GAP_NANOS + 1));
  }
}
