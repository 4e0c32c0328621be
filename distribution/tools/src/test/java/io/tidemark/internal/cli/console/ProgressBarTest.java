package io.tidemark.internal.cli.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

class ProgressBarTest {
  private final ByteArrayOutputStream written = new ByteArrayOutputStream();
  private long now;

  @Test
  void without_a_terminal_progress_is_printed_as_periodic_plain_lines() {
    ProgressBar progress = progress(false);

    for (int i = 0; i < 1_000; i++) {
      progress.show("sending", i, 1_000);
    }
    progress.show("reading", 0, 3);
    progress.endLine();

    assertThat(lines()[0]).as(written::toString).isEqualTo("sending: 0 of 1000");
    assertEquals("reading: 0 of 3", lines()[lines().length - 1]);
    assertThat(lines().length).as(written::toString).isLessThan(100);
    assertThat(written.toString(UTF_8).indexOf('\r')).isLessThan(0);
  }

  @Test
  void a_message_gets_its_own_line_and_progress_continues_after_it() {
    ProgressBar progress = progress(false);

    progress.show("sending", 1, 10);
    progress.printMessage("killing node 1");
    progress.show("sending", 2, 10);

    assertEquals("sending: 1 of 10\nkilling node 1\nsending: 2 of 10\n", written.toString(UTF_8));
  }

  @Test
  void on_a_terminal_the_bar_is_redrawn_in_place_and_closed_before_a_message() {
    ProgressBar progress = progress(true);

    progress.show("sending", 5, 10);
    progress.printMessage("killing node 1");
    progress.show("waiting", 0, 0);

    assertEquals(
        "\r"
            + "#".repeat(15)
            + ".".repeat(15)
            + " sending 5/10\nkilling node 1\n\r"
            + "#".repeat(30)
            + " waiting 0/0",
        written.toString(UTF_8));
  }

  @Test
  void without_a_terminal_unchanged_progress_is_printed_three_times_a_minute() {
    ProgressBar progress = progress(false);

    for (int second = 0; second < 60; second++) {
      progress.show("in sync", 0, 8);
      now += 1_000_000_000L;
    }
    progress.show("in sync", 1, 8);

    assertEquals("in sync: 0 of 8\n".repeat(3) + "in sync: 1 of 8\n", written.toString(UTF_8));
  }

  private ProgressBar progress(boolean terminal) {
    return new ProgressBar(new PrintStream(written, true, UTF_8), terminal, () -> now);
  }

  private String[] lines() {
    return written.toString(UTF_8).split("\n");
  }
}
