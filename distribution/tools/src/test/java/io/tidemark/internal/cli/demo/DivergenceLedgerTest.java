package io.tidemark.internal.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class DivergenceLedgerTest {
  private static final List<String> LOG = List.of("a", "x");

  private final DivergenceLedger ledger = new DivergenceLedger();

  @Test
  void an_acknowledged_record_whose_offset_holds_another_record_is_counted_as_lost() {
    ledger.recordAcknowledgement("b", 1);
    ledger.recordAcknowledgement("x", 1);
    ledger.recordConsumed(LOG);

    assertThat(ledger.compareWith(LOG, true))
        .isEqualTo(
            new DivergenceResult(
                /* acked= */ 2,
                /* lost= */ 1,
                /* consumed= */ 2,
                /* truncatedButConsumed= */ 0,
                /* replicasIdentical= */ true,
                /* ok= */ false));
  }

  @Test
  void a_consumer_that_saw_a_truncated_record_fails_the_demo() {
    ledger.recordConsumed(List.of("a", "b"));

    assertThat(ledger.compareWith(LOG, true))
        .isEqualTo(
            new DivergenceResult(
                /* acked= */ 0,
                /* lost= */ 0,
                /* consumed= */ 2,
                /* truncatedButConsumed= */ 1,
                /* replicasIdentical= */ true,
                /* ok= */ false));
  }

  @Test
  void a_complete_log_passes_only_if_the_replicas_are_identical() {
    ledger.recordAcknowledgement("a", 0);
    ledger.recordConsumed(LOG);

    assertThat(ledger.compareWith(LOG, true).ok()).isTrue();
    assertThat(ledger.compareWith(LOG, false).ok()).isFalse();
  }
}
