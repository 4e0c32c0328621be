package io.tidemark.machines.internal.core;

import static io.tidemark.internal.standby.ReleaseCheckStatus.FAILED;
import static io.tidemark.internal.standby.ReleaseCheckStatus.PASSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.standby.ReleaseCheckStatus;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.SchemaChange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/** What a starting replica finds when it compares its states with the previous release's. */
class ReleaseCheckTest {
  /** More values than the fingerprint in an event covers. */
  private static final int LARGE = 5_000;

  record Pay(long amount) implements Command<Object, Boolean> {}

  record Paid(long amount) {}

  record Ledger(List<Long> balances) {}

  record Accounts(PMap<Long, Long> cents) {}

  record Book(List<Long> cents, String currency) {}

  private final HostedPartition<Object> partition = new HostedPartition<>();

  @SuppressWarnings("unchecked")
  private static <S> MachineType<Paid, Object> type(S empty, BiFunction<S, Long, S> onPaid) {
    return MachineType.<Paid, Object>of("wallets", empty)
        .onCommand(
            Pay.class,
            (state, pay, effects) -> effects.persist(new Paid(pay.amount())).thenReply(it -> true))
        .onEvent(Paid.class, (state, paid) -> onPaid.apply((S) state, paid.amount()));
  }

  private static List<Long> plus(List<Long> balances, long amount) {
    return balances.stream().map(it -> it + amount).toList();
  }

  private static MachineType<Paid, Object> ledgers(int size, long bonus) {
    return type(
        new Ledger(Collections.nCopies(size, 0L)),
        (ledger, amount) -> new Ledger(plus(ledger.balances(), amount + bonus)));
  }

  /** A later release of {@link #ledgers}, with a renamed class, a renamed field and a new field. */
  private static MachineType<Paid, Object> books(int size, long bonus) {
    return type(
            new Book(Collections.nCopies(size, 0L), "EUR"),
            (book, amount) -> new Book(plus(book.cents(), amount + bonus), book.currency()))
        .withSchemaChange(
            SchemaChange.toVersion(2)
                .renameClass("Ledger", Book.class)
                .renameField(Book.class, "balances", "cents")
                .addField(Book.class, "currency", "EUR"));
  }

  /** Changes only the order inside a large list, which the hashes in events do not cover. */
  private static MachineType<Paid, Object> rotating(int distance) {
    return rotating(distance, /* fromIndex= */ 1);
  }

  private static MachineType<Paid, Object> rotating(int distance, int fromIndex) {
    return type(
        new Ledger(LongStream.range(0, LARGE).boxed().toList()),
        (ledger, _) -> {
          List<Long> rotated = new ArrayList<>(ledger.balances());
          Collections.rotate(rotated.subList(fromIndex, LARGE), distance);
          return new Ledger(rotated);
        });
  }

  /** Takes each payment and a fee from one of many accounts. */
  private static MachineType<Paid, Object> accounts(long fee) {
    PMap<Long, Long> opened = HashTreePMap.empty();
    for (long number = 0; number < LARGE; number++) {
      opened = opened.plus(number, 1_000L);
    }
    return type(
        new Accounts(opened),
        (all, amount) -> new Accounts(all.cents().plus(7L, all.cents().get(7L) - amount - fee)));
  }

  record Card(long cents, String note) {}

  record CardInEuros(long euros) {}

  record Purse(long cents) {}

  private static MachineType<Paid, Object> cards() {
    return type(new Card(0, ""), (card, amount) -> new Card(card.cents() + amount, "paid"));
  }

  /** A later release of {@link #cards}, without the note that the old hashes include. */
  private static MachineType<Paid, Object> purses(long bonus) {
    return type(new Purse(0), (purse, amount) -> new Purse(purse.cents() + amount + bonus))
        .withSchemaChange(
            SchemaChange.toVersion(2)
                .renameClass("Card", Purse.class)
                .removeField(Purse.class, "note", String.class, ""));
  }

  /** A later release, which counts the euros of {@link CardInEuros} in cents. */
  private static MachineType<Paid, Object> convertedPurses(long bonus) {
    return type(new Purse(0), (purse, euros) -> new Purse(purse.cents() + 100 * (euros + bonus)))
        .withSchemaChange(
            SchemaChange.toVersion(2)
                .renameClass("CardInEuros", Purse.class)
                .convert(
                    CardInEuros.class,
                    Purse.class,
                    it -> new Purse(100 * it.euros()),
                    it -> new CardInEuros(it.cents() / 100)));
  }

  private void pay(long amount) {
    assertThat(partition.run("anna", new Pay(amount)).value()).isNotNull();
    partition.settle();
  }

  private void payWith(MachineType<Paid, Object> release) {
    partition.lead(release);
    pay(100);
  }

  private ReleaseCheckStatus deploy(MachineType<Paid, Object> release) {
    partition.leadAfterShutdown(release);
    partition.settle();
    return partition.host.releaseCheckStatus();
  }

  private ReleaseCheckStatus deployAfterCrash(MachineType<Paid, Object> release) {
    partition.lead(release);
    partition.settle();
    return partition.host.releaseCheckStatus();
  }

  @Test
  void a_change_that_no_hash_covers_fails_the_check_and_its_state_is_named_and_not_served() {
    payWith(rotating(1));

    assertThat(deploy(rotating(2))).isEqualTo(FAILED);

    assertThat(partition.host.status().problems().get("anna")).contains("events [Paid]");
    assertThat(partition.run("anna", new Pay(1)).reason()).contains("new event class");
    assertThat(partition.host.isHealthy()).isFalse();
  }

  @Test
  void a_changed_handler_fails_the_check_although_the_version_is_raised() {
    payWith(ledgers(LARGE, 0));
    assertThat(deploy(ledgers(LARGE, 1).withVersion(2))).isEqualTo(FAILED);
  }

  @Test
  void a_changed_handler_fails_the_check_although_fields_are_renamed_in_the_same_release() {
    payWith(ledgers(1, 0));
    assertThat(deploy(books(1, 1))).isEqualTo(FAILED);
  }

  @Test
  void without_a_sample_the_hashes_in_the_events_fail_the_check_whatever_the_version_is() {
    payWith(ledgers(1, 0));

    assertThat(deployAfterCrash(ledgers(1, 1))).isEqualTo(FAILED);
    assertThat(deployAfterCrash(ledgers(1, 1).withVersion(2))).isEqualTo(FAILED);
    assertThat(partition.host.status().problems().get("anna")).contains("the event Paid at offset");
    assertThat(deployAfterCrash(ledgers(1, 0))).isEqualTo(PASSED);
  }

  @Test
  void after_a_crash_a_change_of_one_entry_in_a_large_map_fails_the_check() {
    payWith(accounts(0));

    assertThat(deployAfterCrash(accounts(10))).isEqualTo(FAILED);
    assertThat(partition.run("anna", new Pay(1)).reason()).contains("new event class");
    assertThat(deployAfterCrash(accounts(0))).isEqualTo(PASSED);
  }

  @Test
  void after_a_crash_a_changed_handler_of_a_large_copied_list_fails_the_check() {
    payWith(ledgers(LARGE, 0));

    assertThat(deployAfterCrash(ledgers(LARGE, 1).withVersion(2))).isEqualTo(FAILED);
    assertThat(deployAfterCrash(books(LARGE, 0))).isEqualTo(PASSED);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, LARGE})
  void after_a_crash_a_changed_handler_fails_the_check_although_fields_are_renamed_and_added(
      int size) {
    payWith(ledgers(size, 0));

    assertThat(deployAfterCrash(books(size, 1))).isEqualTo(FAILED);
    assertThat(partition.run("anna", new Pay(1)).reason()).contains("new event class");
    assertThat(deployAfterCrash(books(size, 0))).isEqualTo(PASSED);
    pay(1);
  }

  @Test
  void after_a_crash_a_conversion_passes_the_check_only_with_an_unchanged_handler() {
    payWith(type(new CardInEuros(0), (card, euros) -> new CardInEuros(card.euros() + euros)));

    assertThat(deployAfterCrash(convertedPurses(1))).isEqualTo(FAILED);
    assertThat(deployAfterCrash(convertedPurses(0))).isEqualTo(PASSED);
  }

  @Test
  void after_a_crash_a_state_that_a_removed_field_makes_unverifiable_is_never_served() {
    payWith(cards());

    partition.lead(purses(1));
    assertThat(partition.host.codeVersion()).isOne();
    assertThat(partition.run("anna", new Pay(1)).reason())
        .contains("stop it gracefully", "tidemark.skip-release-check");
    partition.settle();

    assertThat(partition.host.releaseCheckStatus()).isEqualTo(FAILED);
    assertThat(partition.host.codeVersion()).isOne();
  }

  @Test
  void a_removed_field_passes_the_check_with_a_sample_and_after_each_later_crash() {
    payWith(cards());

    assertThat(deploy(purses(0))).isEqualTo(PASSED);
    assertThat(partition.host.codeVersion()).isEqualTo(2);
    partition.lead(purses(0), partition.takeSample(), /* isGraceful= */ false);
    partition.settle();
    assertThat(partition.host.releaseCheckStatus()).isEqualTo(PASSED);

    partition.committedVersion = 2;
    assertThat(deployAfterCrash(purses(0))).isEqualTo(PASSED);
    pay(1);
  }

  @Test
  void after_a_crash_a_removed_field_passes_the_check_if_it_was_empty() {
    payWith(type(new Card(0, ""), (card, amount) -> new Card(card.cents() + amount, "")));

    assertThat(deployAfterCrash(purses(1))).isEqualTo(FAILED);
    assertThat(deployAfterCrash(purses(0))).isEqualTo(PASSED);
  }

  @Test
  void a_removed_field_in_a_state_that_is_too_large_for_the_sample_fails_the_check() {
    String note = "x".repeat(3 << 20);
    payWith(type(new Card(0, ""), (card, amount) -> new Card(card.cents() + amount, note)));
    // A snapshot tells how large the state is, and the last payment follows it.
    while (partition.host.status().snapshots() == 0) {
      pay(100);
    }
    pay(100);

    assertThat(deploy(purses(1))).isEqualTo(FAILED);
  }

  @Test
  void a_change_without_steps_stands_for_a_difference_that_no_step_describes() {
    payWith(type(new CardInEuros(0), (card, euros) -> new CardInEuros(card.euros() + euros)));
    var undeclared =
        type(new CardInEuros(0), (card, euros) -> new CardInEuros(card.euros() + euros + 1))
            .withSchemaChange(SchemaChange.toVersion(2));

    assertThat(deployAfterCrash(undeclared)).isEqualTo(FAILED);
    assertThat(partition.run("anna", new Pay(1)).reason()).contains("has no steps");
  }

  @Test
  void after_a_crash_a_large_list_that_begins_with_another_element_fails_the_check() {
    payWith(rotating(1, /* fromIndex= */ 0));

    assertThat(deployAfterCrash(rotating(2, /* fromIndex= */ 0))).isEqualTo(FAILED);
    assertThat(deployAfterCrash(rotating(1, /* fromIndex= */ 0))).isEqualTo(PASSED);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, LARGE})
  void an_older_version_does_not_serve_a_state_that_a_newer_one_has_confirmed_differently(
      int size) {
    payWith(ledgers(size, 1).withVersion(3));

    assertThat(deployAfterCrash(ledgers(size, 0))).isEqualTo(FAILED);
    assertThat(partition.run("anna", new Pay(1)).reason()).contains("which ran version 3");
    assertThat(deployAfterCrash(ledgers(size, 1))).isEqualTo(PASSED);
  }

  @Test
  void a_start_without_a_sample_is_logged_once_and_shown_in_the_status() {
    payWith(ledgers(LARGE, 0));

    assertThat(deployAfterCrash(ledgers(LARGE, 0))).isEqualTo(PASSED);
    partition.settle();

    assertThat(partition.warnings)
        .singleElement()
        .asString()
        .contains("had no current sample", "tidemark.skip-release-check");
    assertThat(partition.host.status().startedWithoutSample()).isTrue();
  }

  @Test
  void a_crash_is_reported_although_an_earlier_checkpoint_has_a_sample() {
    partition.lead(ledgers(LARGE, 0));
    pay(100);
    ByteBuffer earlierSample = partition.takeSample();
    pay(100);

    partition.lead(ledgers(LARGE, 0), earlierSample, /* isGraceful= */ false);
    partition.settle();

    assertThat(partition.host.status().startedWithoutSample()).isTrue();
  }

  @Test
  void a_graceful_restart_without_a_sample_is_reported_only_if_its_checkpoint_was_discarded() {
    payWith(ledgers(1, 0));

    // The type is new on this node, as in a rolling deployment that adds it.
    partition.lead(ledgers(1, 0), /* stateSample= */ null, /* isGraceful= */ true);
    partition.settle();
    assertThat(partition.host.status().startedWithoutSample()).isFalse();

    partition.lead(ledgers(1, 0), /* stateSample= */ null, /* isGraceful= */ true);
    partition.host.handleCheckpointDiscarded();
    partition.settle();
    assertThat(partition.host.status().startedWithoutSample()).isTrue();
  }

  @Test
  void a_replica_whose_records_are_all_newer_than_its_node_reports_no_missing_sample() {
    payWith(ledgers(1, 0));
    partition.nodeStartMs = 0;

    assertThat(deployAfterCrash(ledgers(1, 0))).isEqualTo(PASSED);

    assertThat(partition.warnings).isEmpty();
    assertThat(partition.host.status().startedWithoutSample()).isFalse();
  }

  @Test
  void a_handler_that_throws_for_a_stored_event_fails_the_check_of_a_higher_version() {
    payWith(ledgers(1, 0));
    var throwing = type(new Ledger(List.of(0L)), (ledger, amount) -> List.<Ledger>of().get(0));
    assertThat(deploy(throwing.withVersion(2))).isEqualTo(FAILED);
  }

  interface Before {
    record Noted(String card) {}
  }

  interface After {
    record Noted(long card) {}
  }

  private static <E> MachineType<E, Object> noting(Class<E> eventClass, E event) {
    return MachineType.<E, Object>of("wallets", new Ledger(List.of()))
        .onCommand(Pay.class, (_, _, effects) -> effects.persist(event).thenReply(_ -> true))
        .onEvent(eventClass, (_, _) -> new Ledger(List.of(1L)));
  }

  @Test
  void the_log_names_the_field_of_an_unreadable_event_but_not_its_value() {
    partition.lead(noting(Before.Noted.class, new Before.Noted("4111-1111")));
    pay(100);

    partition.leadAfterShutdown(noting(After.Noted.class, new After.Noted(1)).withVersion(2));
    partition.settle();

    assertThat(partition.warnings.toString()).contains("field 'card'").doesNotContain("4111-1111");
  }

  @Test
  void renamed_and_added_fields_pass_the_check_with_and_without_a_sample() {
    payWith(ledgers(1, 0));
    assertThat(deploy(books(1, 0))).isEqualTo(PASSED);
    assertThat(deployAfterCrash(books(1, 0))).isEqualTo(PASSED);
  }

  @Test
  void another_iteration_order_of_a_map_passes_the_check() {
    payWith(type(Map.<String, Long>of(), (state, amount) -> mapOf(amount, "a", "b")));
    assertThat(deploy(type(Map.<String, Long>of(), (state, amount) -> mapOf(amount, "b", "a"))))
        .isEqualTo(PASSED);
  }

  private static Map<String, Long> mapOf(long value, String... keys) {
    Map<String, Long> map = new LinkedHashMap<>();
    List.of(keys).forEach(it -> map.put(it, value));
    return map;
  }

  @Test
  void a_declared_change_passes_the_check_and_so_does_its_rollback() {
    var declared = ledgers(1, 1).withSchemaChange(SchemaChange.toVersion(2).allowStateChanges());
    payWith(ledgers(1, 0));

    assertThat(deploy(declared)).isEqualTo(PASSED);
    pay(100);
    assertThat(deploy(ledgers(1, 0))).isEqualTo(PASSED);
  }

  @Test
  void a_running_check_is_optional_for_a_rollback_but_not_for_a_higher_version() {
    payWith(ledgers(1, 0));

    partition.leadAfterShutdown(ledgers(1, 0).withVersion(2));
    assertThat(partition.host.releaseCheckStatus()).isEqualTo(ReleaseCheckStatus.RUNNING);
    partition.settle();

    partition.leadAfterShutdown(ledgers(1, 0));
    assertThat(partition.host.releaseCheckStatus()).isEqualTo(ReleaseCheckStatus.RUNNING_OPTIONAL);
  }

  @Test
  void a_declared_change_does_not_cover_a_change_in_a_later_release() {
    SchemaChange declaration = SchemaChange.toVersion(2).allowStateChanges();
    payWith(ledgers(LARGE, 1).withSchemaChange(declaration));

    assertThat(deploy(ledgers(LARGE, 2).withSchemaChange(declaration).withVersion(3)))
        .isEqualTo(FAILED);
  }

  @Test
  void the_rollback_of_a_release_that_added_an_event_without_a_new_version_passes_the_check() {
    payWith(ledgers(1, 0));
    assertThat(deploy(MachineType.<Paid, Object>of("wallets", new Ledger(List.of(0L)))))
        .isEqualTo(PASSED);
  }

  private long divergencesAtSnapshot(
      MachineType<Paid, Object> writer, MachineType<Paid, Object> reader) {
    partition.lead(writer);
    while (partition.host.status().snapshots() == 0) {
      pay(100);
    }
    deployAfterCrash(reader);
    return partition.host.status().divergences();
  }

  @Test
  void a_large_state_that_differs_from_an_older_versions_is_noticed_at_its_snapshot() {
    assertThat(divergencesAtSnapshot(rotating(1), rotating(2).withVersion(2))).isOne();
  }

  @Test
  void a_large_state_that_differs_from_a_newer_versions_is_noticed_at_its_snapshot() {
    assertThat(divergencesAtSnapshot(rotating(2).withVersion(2), rotating(1))).isOne();
  }

  @Test
  void an_older_version_reports_no_difference_at_the_snapshot_of_a_declared_change() {
    var declared = ledgers(1, 1).withSchemaChange(SchemaChange.toVersion(2).allowStateChanges());
    assertThat(divergencesAtSnapshot(declared, ledgers(1, 0))).isZero();
  }
}
