package io.tidemark.internal.supervision;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.supervision.BackgroundFailures.Failure;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackgroundFailuresTest {
  private long now;
  private final BackgroundFailures failures = new BackgroundFailures(() -> now);

  @Test
  void a_failure_stays_with_its_last_reason_until_it_is_cleared_or_expires() {
    failures.report("Job", "first");
    failures.report("Job", "second");
    failures.reportBriefly("Election", "no topic");
    assertEquals(2, failures.current().size());

    now += BackgroundFailures.BRIEF_REPORT_DURATION.toNanos();
    assertEquals(List.of(new Failure("Job", "second")), failures.current());

    failures.clear("Job");
    assertEquals(List.of(), failures.current());
  }

  @Test
  void the_number_of_failures_and_the_length_of_their_reasons_are_bounded() {
    for (int i = 0; i < 1_000; i++) {
      failures.report("Job " + i, "x".repeat(10_000));
    }

    assertEquals(BackgroundFailures.MAX_ENTRIES, failures.current().size());
    assertEquals(BackgroundFailures.MAX_CHARS, failures.current().get(0).reason().length());
  }
}
