package io.tidemark.machines.internal;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import org.junit.jupiter.api.Test;

class ConfiguredTimerCrashGuardTest {
  private static ConfiguredTimerCrashGuard pausing(String patterns) {
    return new ConfiguredTimerCrashGuard(
        ConfigFactory.parseString("tidemark.paused-timers = " + patterns));
  }

  @Test
  void timers_are_paused_by_their_full_name_or_by_a_prefix() {
    ConfiguredTimerCrashGuard guard = pausing("[show/1/expire, \"order/*\"]");

    assertTrue(guard.isPaused("show/1/expire"));
    assertTrue(guard.isPaused("order/7/remind"));
    assertFalse(guard.isPaused("show/1/expire-again"));
  }

  @Test
  void a_pattern_that_cannot_match_any_timer_is_rejected() {
    assertThrows(IllegalArgumentException.class, () -> pausing("[show]"));
  }
}
