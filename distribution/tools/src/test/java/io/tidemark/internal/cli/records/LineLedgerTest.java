package io.tidemark.internal.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.client.SendCallback;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class LineLedgerTest {
  private final LineLedger ledger = new LineLedger();

  @Test
  void results_in_any_order_give_exact_ranges_and_the_earliest_error() throws Exception {
    List<SendCallback> sent = new ArrayList<>();
    for (int line : List.of(1, 3, 4, 5, 6, 7, 8)) {
      sent.add(ledger.admit(line, 100));
    }

    ledger.fail(10, new IOException("a bad line"));
    sent.get(6).onCompletion(null, null);
    sent.get(2).onCompletion(null, new IOException("a lost connection"));
    List.of(3, 1, 0).forEach(index -> sent.get(index).onCompletion(null, null));

    assertThat(ledger.failure()).isEqualTo("line 4: a lost connection");
    assertThat(ledger.admit(11, 100)).isNull();
    assertThat(ledger.summarize("orders"))
        .containsExactly(
            "Stored 4 records in topic 'orders': lines 1-3, 5, 8.",
            "Not acknowledged, but possibly stored: lines 4, 6-7.",
            "Not stored: everything from line 9 on.");
  }

  @Test
  void a_load_is_complete_only_when_the_last_line_is_acknowledged() throws Exception {
    SendCallback last = ledger.admit(1, 100);
    ledger.finishInput();
    assertThat(ledger.isAllStored()).isFalse();

    last.onCompletion(null, null);

    assertThat(ledger.isAllStored()).isTrue();
    assertThat(ledger.summarize("orders"))
        .containsExactly("Stored 1 record in topic 'orders': line 1.");
  }

  @Test
  void a_full_window_holds_back_the_next_line_until_a_result_arrives() throws Exception {
    SendCallback first = ledger.admit(1, LineLedger.WINDOW_BYTES);
    FutureTask<SendCallback> second = new FutureTask<>(() -> ledger.admit(2, 100));
    Thread sender = Thread.ofPlatform().daemon().start(second);
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> sender.getState() == Thread.State.WAITING);

    first.onCompletion(null, null);

    assertThat(second.get()).isNotNull();
  }
}
