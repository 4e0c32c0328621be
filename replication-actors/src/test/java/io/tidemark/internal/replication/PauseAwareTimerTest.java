package io.tidemark.internal.replication;

import static io.tidemark.internal.replication.ReplicaScenario.MS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when the timer asks to be polled, and that a pause of the process does not expire it. */
class PauseAwareTimerTest {
  private static final long START = 1_000 * MS;
  private static final long TIMEOUT = 800 * MS;

  private final PauseAwareTimer timer = new PauseAwareTimer();

  @BeforeEach
  void start() {
    timer.start(START);
  }

  @Test
  void after_a_long_pause_the_timer_has_not_expired_and_is_polled_a_quarter_timeout_later() {
    long afterPause = START + 10 * TIMEOUT;

    assertThat(timer.hasExpired(TIMEOUT, afterPause)).isFalse();
    assertThat(timer.nextPollNanos()).isEqualTo(afterPause + TIMEOUT / 4);
  }

  @Test
  void after_slightly_late_polls_the_last_poll_is_due_exactly_at_the_timeout() {
    long lateInterval = TIMEOUT / 4 + 10 * MS;

    for (int poll = 1; poll <= 3; poll++) {
      assertThat(timer.hasExpired(TIMEOUT, START + poll * lateInterval)).isFalse();
    }

    assertThat(timer.nextPollNanos()).isEqualTo(START + TIMEOUT);
  }
}
