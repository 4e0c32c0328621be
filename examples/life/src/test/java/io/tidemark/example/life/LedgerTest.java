package io.tidemark.example.life;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Each rule of the ledger can fail. */
class LedgerTest {
  private final Ledger ledger = new Ledger();

  @Test
  void an_acknowledged_write_must_be_there_once() {
    String line = "sent " + acknowledged(WriteKind.TRANSFER, "Done");
    assertFails("Lost", () -> check());
    assertFails("Doubled", () -> check(line, line));
    check(line);
  }

  @Test
  void a_write_with_an_unknown_outcome_may_be_missing_until_it_was_seen() {
    String line = "noted " + ledger.begin(WriteKind.NOTE);
    check();
    check(line);
    assertFails("Lost", () -> check());
  }

  @Test
  void a_refused_write_and_an_early_timer_must_not_be_there() {
    long id = ledger.begin(WriteKind.TRANSFER);
    assertFails("Refused", () -> check("idle " + id));
    ledger.refuse(id);
    assertFails("Refused", () -> check("sent " + id));
  }

  @Test
  void any_line_of_a_write_demands_all_others() {
    long id = ledger.begin(WriteKind.NOTE);
    assertEquals(
        Set.of("noted " + id, "projected " + id, "published " + id),
        ledger.completed(List.of("published " + id)));
  }

  @Test
  void fencing_tokens_must_grow_also_across_a_restore() {
    acknowledged(WriteKind.LOCK, "7");
    ledger.restore(List.of(), 0, ledger.now());
    acknowledged(WriteKind.LOCK, "6");
    assertFails("The fencing token", () -> check());
  }

  @Test
  void a_restore_may_lose_only_the_writes_after_one_instant_and_for_good() {
    String first = "sent " + acknowledged(WriteKind.TRANSFER, "Done");
    long backup = ledger.now();
    String second = "noted " + acknowledged(WriteKind.NOTE, "Done");
    String third = "sent " + acknowledged(WriteKind.TRANSFER, "Done");
    assertFails("Lost", () -> ledger.restore(List.of(), backup, ledger.now()));
    assertFails("Lost", () -> ledger.restore(List.of(first, third), backup, ledger.now()));

    ledger.restore(List.of(first, second), backup, ledger.now());
    assertFails("Lost", () -> check(first));
    assertFails("Refused", () -> check(first, second, third));
    check(first, second);
  }

  private long acknowledged(WriteKind kind, String reply) {
    long id = ledger.begin(kind);
    ledger.acknowledge(id, reply);
    return id;
  }

  private void check(String... books) {
    ledger.check(List.of(books), ledger.now());
  }

  private static void assertFails(String start, Executable check) {
    String message = assertThrows(AssertionError.class, check).getMessage();
    assertTrue(message.startsWith(start), message);
  }
}
