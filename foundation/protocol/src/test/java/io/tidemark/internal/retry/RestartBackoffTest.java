package io.tidemark.internal.retry;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RestartBackoffTest {
  @Test
  void frequent_failures_double_the_backoff_and_stop_the_restarts_after_seven_attempts() {
    assertEquals(List.of(1L, 2L, 4L, 8L, 16L, 32L, 60L), pausesIfEachRunLasts(59));
  }

  @Test
  void failures_more_than_a_minute_apart_reset_the_backoff() {
    assertEquals(Collections.nCopies(10, 1L), pausesIfEachRunLasts(61));
  }

  private static List<Long> pausesIfEachRunLasts(int seconds) {
    RestartBackoff limit = new RestartBackoff();
    List<Long> pauses = new ArrayList<>();
    long now = 0;
    for (Optional<Duration> pause;
        pauses.size() < 10 && (pause = limit.pauseAfterFailure(now)).isPresent(); ) {
      pauses.add(pause.get().toSeconds());
      now += pause.get().plusSeconds(seconds).toNanos();
    }
    return pauses;
  }
}
