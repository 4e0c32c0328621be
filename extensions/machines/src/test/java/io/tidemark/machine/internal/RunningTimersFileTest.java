package io.tidemark.machine.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunningTimersFileTest {
  private final List<String> warnings = new ArrayList<>();
  @TempDir private Path dir;

  private RunningTimersFile start(String held) {
    return new RunningTimersFile(
        ConfigFactory.parseString("tidemark.paused-timers = " + held), dir, warnings::add);
  }

  @Test
  void a_start_names_only_the_running_timer_and_the_setting_that_would_hold_it() {
    String name = "show/\"ü\n" + "x".repeat(900) + "/expire";
    RunningTimersFile first = start("[]");
    first.run("show/1/done", () -> {});
    assertThrows(RuntimeException.class, () -> first.run("show/2/bug", () -> warnings.remove(0)));

    first.run(name, () -> assertFalse(start("[]").isPaused(name)));

    RunningTimersFile held = start(warnings.get(0).replaceAll(".* = (\\[.*]).*", "$1"));
    assertEquals(1, warnings.size());
    assertTrue(held.isPaused(name));
    assertFalse(held.isPaused("show/1/done"));
  }

  @Test
  void a_name_that_fits_no_timer_is_refused() {
    assertThrows(IllegalArgumentException.class, () -> start("[show]"));
  }
}
