package io.tidemark.example.life;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Tests that the ledger, which records all writes, detects each kind of violation. */
class LedgerTest {
  private final Ledger ledger = new Ledger();

  @Test
  void the_check_fails_if_an_acknowledged_write_is_missing_or_duplicated() {
    String line = "deposited " + acknowledged(WriteKind.DEPOSIT, "Done");
    assertFails("Lost", () -> check());
    assertFails("Doubled", () -> check(line, line));
    check(line);
  }

  @Test
  void a_write_with_an_unknown_outcome_may_be_missing_only_until_a_check_has_seen_it() {
    String line = "noted " + ledger.begin(WriteKind.NOTE);
    check();
    check(line);
    assertFails("Lost", () -> check());
  }

  @Test
  void the_check_fails_if_a_rejected_write_took_effect_or_a_timer_fired_early() {
    long id = ledger.begin(WriteKind.DEPOSIT);
    assertFails("Refused", () -> check("idle " + id));
    ledger.refuse(id);
    assertFails("Refused", () -> check("deposited " + id));
  }

  @Test
  void a_published_write_is_also_expected_to_be_stored() {
    long id = ledger.begin(WriteKind.NOTE);
    assertEquals(
        Set.of("noted " + id, "published " + id), ledger.completed(List.of("published " + id)));
  }

  @Test
  void the_check_fails_if_a_fencing_token_decreases_after_a_restore() {
    acknowledged(WriteKind.LOCK, "7");
    ledger.restore(List.of(), 0, ledger.now());
    acknowledged(WriteKind.LOCK, "6");
    assertFails("The fencing token", () -> check());
  }

  @Test
  void
      a_restore_may_lose_only_a_suffix_of_the_writes_after_the_backup_and_lost_writes_must_not_reappear() {
    String first = "deposited " + acknowledged(WriteKind.DEPOSIT, "Done");
    long backup = ledger.now();
    String second = "noted " + acknowledged(WriteKind.NOTE, "Done");
    String third = "deposited " + acknowledged(WriteKind.DEPOSIT, "Done");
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
