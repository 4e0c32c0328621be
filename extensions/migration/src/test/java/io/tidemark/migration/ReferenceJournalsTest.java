package io.tidemark.migration;

import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.persistence.journal.Tagged;
import io.tidemark.entities.Notebook;
import io.tidemark.entities.ReplicatedJournal;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.projection.ProjectionOffsets;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.SerializedOffset;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionSource;
import io.tidemark.migration.JournalMigration.Options;
import io.tidemark.migration.JournalMigration.Plugins;
import io.tidemark.migration.JournalMigration.Progress;
import io.tidemark.migration.JournalMigration.Risk;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares with the real JDBC and R2DBC plugins on PostgreSQL, and migrates from and to them. */
@Tag("long")
@Tag("share-journal-migration")
class ReferenceJournalsTest {
  private static final long SEED = Long.getLong("tidemark.reference.seed", new Random().nextLong());
  private static final int CHANGES = Integer.getInteger("tidemark.reference.changes", 150);
  private static final int JOURNALS = 32;
  private static final AtomicInteger USED = new AtomicInteger();

  private static Postgres postgres;
  private static TidemarkTestKit kit;

  @BeforeAll
  static void start() throws IOException {
    System.out.println("ReferenceJournalsTest: -Dtidemark.reference.seed=" + SEED);
    postgres = Postgres.start();
    String blocks =
        IntStream.range(0, JOURNALS)
            .mapToObj(
                it ->
                    AnyJournal.settingsOf("ordered" + it, 1)
                        + AnyJournal.settingsOf("spread" + it, 4))
            .collect(Collectors.joining());
    kit =
        TidemarkTestKit.singleNode()
            .withSettings(
                "include required(classpath(\"tidemark-journal.conf\"))\n"
                    + postgres.settings()
                    + blocks)
            .start();
  }

  @AfterAll
  static void stop() throws IOException {
    if (postgres != null) {
      try {
        kit.close();
      } finally {
        postgres.close();
      }
    }
  }

  static List<String> references() {
    List<String> all = new ArrayList<>(List.of("jdbc"));
    // <!-- r2dbc -->
    all.add("r2dbc");
    // <!-- /r2dbc -->
    return all;
  }

  private static AnyJournal emptied(String name) {
    postgres.empty(name);
    return name.equals("jdbc")
        ? new AnyJournal(() -> kit.node(1), Plugins.JDBC, "jdbc-durable-state-store")
        : new AnyJournal(() -> kit.node(1), Plugins.R2DBC, "akka.persistence.r2dbc.state");
  }

  private static AnyJournal newJournal(boolean isOrdered) {
    return AnyJournal.tidemark(
        () -> kit.node(1), (isOrdered ? "ordered" : "spread") + USED.getAndIncrement());
  }

  @ParameterizedTest
  @MethodSource("references")
  void
      tidemark_matches_the_reference_plugin_after_random_changes_and_interrupted_migrations_in_both_directions(
          String name) {
    boolean isJdbc = name.equals("jdbc");
    AnyJournal reference = emptied(name);
    AnyJournal own = newJournal(isJdbc);
    AnyJournal copy = newJournal(isJdbc);
    BiConsumer<Long, List<AnyJournal>> changeAndCompare =
        (seed, journals) -> {
          journals.forEach(it -> RandomChanges.apply(it, seed, CHANGES));
          var results =
              journals.stream().map(it -> JournalQueryResults.of(it, isJdbc, false, seed)).toList();
          results.forEach(it -> JournalQueryResults.assertSame(results.get(0), it));
        };

    changeAndCompare.accept(SEED, List.of(reference, own));
    killMigration(reference, copy);
    assertMessageContains(
        failureOf(
            copy.states().upsertObject("early", /* revision= */ 1, /* value= */ 1, /* tag= */ "")),
        "migration",
        "not finished");
    changeAndCompare.accept(SEED + 1, List.of(reference, own));
    Map<String, Object> original = JournalQueryResults.of(reference, isJdbc, true, SEED);
    result(reference.migrationTo(copy).finish());
    JournalQueryResults.assertSame(original, JournalQueryResults.of(copy, isJdbc, true, SEED));

    postgres.empty(name);
    killMigration(copy, reference);
    result(copy.migrationTo(reference).finish());
    JournalQueryResults.assertSame(original, JournalQueryResults.of(reference, isJdbc, true, SEED));
    changeAndCompare.accept(SEED + 2, List.of(reference, own, copy));

    postgres.empty(name);
    result(own.migrationTo(reference).finish());
    JournalQueryResults.assertSame(
        JournalQueryResults.of(own, isJdbc, false, SEED),
        JournalQueryResults.of(reference, isJdbc, false, SEED));
  }

  /** Kills the node that runs the migration, after one of its first batches. */
  private static void killMigration(AnyJournal from, AnyJournal to) {
    AtomicInteger left = new AtomicInteger(1 + new Random(SEED).nextInt(3));
    Throwable failure =
        failureOf(
            JournalMigration.of(
                    from.system(),
                    from.plugins(),
                    to.plugins(),
                    AnyJournal.TRIAL,
                    it -> {
                      if (left.decrementAndGet() == 0) {
                        kit.kill(1);
                      }
                      if (left.get() <= 0) {
                        throw new IllegalStateException("killed");
                      }
                    })
                .finish());
    assertThat(left.get()).as(failure::toString).isNotPositive();
    assertThat(failure).isInstanceOf(RuntimeException.class);
    kit.restart(1);
    kit.awaitReady(1);
  }

  @ParameterizedTest
  @MethodSource("references")
  void catch_up_rounds_run_beside_a_live_application_and_the_final_round_copies_only_the_remainder(
      String name) {
    boolean isJdbc = name.equals("jdbc");
    AnyJournal source = emptied(name);
    AnyJournal target = newJournal(isJdbc);
    String first = RandomChanges.IDS.get(0);
    AtomicInteger steps = new AtomicInteger();
    JournalMigration migration =
        JournalMigration.of(
            source.system(),
            source.plugins(),
            target.plugins(),
            AnyJournal.TRIAL,
            it -> steps.incrementAndGet());
    source.notebook(first).write("an earlier life");
    source.notebook("Gone|1").write("erased");
    result(migration.catchUp());
    postgres.sql(name, "delete from event_journal where persistence_id <> 'Gone|1'");

    var application = CompletableFuture.runAsync(() -> RandomChanges.apply(source, SEED, CHANGES));
    while (!application.isDone()) {
      result(migration.catchUp());
    }
    result(application);
    postgres.sql(name, "delete from event_journal where persistence_id = 'Gone|1'");
    long copied = result(migration.catchUp()).copiedEvents();
    source.notebook(first).write("last");
    steps.set(0);

    assertEquals(copied + 1, result(migration.finish()).copiedEvents());
    assertEquals(3, steps.get(), "one batch, one entity, and the end");
    assertEquals(List.of(), target.notebook("Gone|1").recovered());
    JournalQueryResults.assertSame(
        JournalQueryResults.of(source, isJdbc, true, SEED),
        JournalQueryResults.of(target, isJdbc, true, SEED));
  }

  @ParameterizedTest
  @MethodSource("references")
  void a_reverse_migration_appends_to_the_old_database_and_a_repeated_migration_overwrites_nothing(
      String name) {
    AnyJournal old = emptied(name);
    AnyJournal own = newJournal(true);
    old.notebook("long").write(IntStream.range(0, 2_250).boxed().toArray()).deleteEventsTo(2_000);
    old.notebook("gap").write("a");
    result(old.migrationTo(own).finish());
    Notebook gap = own.notebook("gap");
    failureOf(gap.writeAsync(new Object()));
    gap.write("c");
    own.notebook("new").write("a");

    assertMessageContains(
        failureOf(old.migrationTo(own).finish()), "Entity gap", "Entity new", "differ: 2");
    assertEquals(2, result(own.migrationTo(old).finish()).copiedEvents());

    assertEquals(250, own.notebook("long").recovered().size());
    assertEquals(List.of("a", "c"), old.notebook("gap").recovered());
    result(ReplicatedJournal.get(own.system(), own.plugins().journal()).purge("new"));
    assertMessageContains(
        failureOf(own.migrationTo(old).finish()), "Entity new", "other or newer data");
  }

  @ParameterizedTest
  @MethodSource("references")
  void
      after_a_catch_up_sql_edits_of_snapshots_and_states_are_copied_and_edits_of_events_fail_the_migration(
          String name) {
    boolean isJdbc = name.equals("jdbc");
    AnyJournal old = emptied(name);
    AnyJournal own = newJournal(true);
    JournalMigration migration = old.migrationTo(own);
    List.of("resting", "busy", "tagged", "metadata", "hole")
        .forEach(id -> old.notebook(id).write("a", "b", "c"));
    old.notebook("saved").write("a").storeSnapshot("secret");
    result(old.states().upsertObject("state", 1, "secret", ""));
    result(migration.catchUp());

    postgres.sql(
        name,
        """
        update snapshot set %s = 'edited';
        update durable_state set state_payload = 'edited';
        update event_journal set event_payload = 'edited' where event_payload = 'a' and persistence_id in ('resting', 'busy');
        update event_journal set meta_ser_id = event_ser_id, meta_ser_manifest = '', meta_payload = 'new' where event_payload = 'a' and persistence_id = 'metadata';
        delete from event_journal where event_payload = 'b' and persistence_id = 'hole';
        %s where event_payload = 'a' and persistence_id = 'tagged'
        """
            .formatted(
                isJdbc ? "snapshot_payload" : "snapshot",
                isJdbc
                    ? "insert into event_tag select ordering, 'new' from event_journal"
                    : "update event_journal set tags = '{new}'"));
    old.notebook("busy").write("d");

    Throwable rejection = failureOf(migration.finish());
    assertAll(
        () -> assertMessageContains(rejection, "differ: 5"),
        () ->
            assertEquals(
                "edited", own.pluginClient().loadLatestSnapshot("saved").orElseThrow().snapshot()),
        () -> assertEquals(Optional.of("edited"), own.pluginClient().loadState("state").value()));
  }

  @ParameterizedTest
  @MethodSource("references")
  void a_reverse_migration_fails_if_another_writer_has_changed_the_target_database(String name) {
    AnyJournal old = emptied(name);
    AnyJournal own = newJournal(true);
    JournalMigration migration = own.migrationTo(old);
    own.notebook("a").write(1);
    result(migration.catchUp());

    old.notebook("a").write(2);
    old.notebook("b").write(1);

    assertMessageContains(failureOf(migration.finish()), "[a, b]", "target");
    assertEquals(List.of(1, 2), old.notebook("a").recovered());
  }

  @Test
  void the_first_catch_up_round_fails_if_expected_projection_offsets_or_snapshots_are_missing() {
    AnyJournal old = emptied("jdbc");
    AnyJournal own = newJournal(true);
    Notebook retained = old.notebook("a").write(1, 2, 3).deleteEventsTo(2);
    Function<Set<String>, CompletionStage<Progress>> expecting =
        names -> old.migrationTo(own, Options.of(names)).catchUp();

    assertMessageContains(failureOf(expecting.apply(Set.of("totals"))), "[totals] may skip events");
    assertMessageContains(failureOf(expecting.apply(Set.of())), "[a]", "no snapshot");
    retained.storeSnapshot("all");
    assertEquals(1, result(expecting.apply(Set.of())).snapshots());
  }

  @Test
  void without_row_versions_the_final_round_verifies_again_and_detects_an_edited_event() {
    AnyJournal old = emptied("jdbc");
    old.notebook("a").write("a", "b");
    postgres.sql(
        "jdbc",
        "alter table event_journal rename to hidden; create view event_journal as select * from hidden");
    try {
      AnyJournal own = newJournal(true);
      assertMessageContains(
          failureOf(old.migrationTo(own, Options.of(Set.of())).catchUp()), "cannot close");
      JournalMigration migration = old.migrationTo(own);
      result(migration.catchUp());
      postgres.sql("jdbc", "update hidden set event_payload = 'x' where event_payload = 'a'");

      assertMessageContains(failureOf(migration.finish()), "another event at sequence number 1");
    } finally {
      postgres.sql("jdbc", "drop view event_journal; alter table hidden rename to event_journal");
    }
  }

  @Test
  void migrating_a_subset_of_entities_does_not_open_the_target_of_an_unfinished_migration() {
    AnyJournal old = emptied("jdbc");
    AnyJournal own = newJournal(true);
    old.notebook("a").write(1);
    result(old.migrationTo(own).catchUp());
    old.notebook("b").write(1);

    var some = Options.of(Set.of()).withPersistenceIds(Set.of("a"));
    result(
        JournalMigration.of(old.system(), old.plugins(), own.plugins(), some, it -> {}).finish());

    assertMessageContains(
        failureOf(own.states().upsertObject("b", /* revision= */ 1, /* value= */ 2, /* tag= */ "")),
        "not finished");
  }

  // <!-- r2dbc -->
  @Test
  void
      a_missing_r2dbc_projection_offset_counts_as_processed_only_if_it_is_old_enough_to_have_been_evicted() {
    AnyJournal old = emptied("r2dbc");
    AnyJournal own = newJournal(true);
    JournalMigration migration =
        old.migrationTo(
            own,
            Options.of(Set.of("totals"))
                .accepting(Risk.DELETED_WITHOUT_SNAPSHOT, Risk.LEAVE_SOURCE_OPEN));
    // These two have the same slice.
    old.notebook("Cart|Aa").write(1);
    old.notebook("Cart|BB").write(1);
    postgres.sql(
        "r2dbc",
        "insert into akka_projection_timestamp_offset_store select 'totals', '', slice, persistence_id, seq_nr, db_timestamp, now() from event_journal where persistence_id = 'Cart|BB'");
    try {
      assertMessageContains(failureOf(migration.finish()), "[totals] have not handled");
      postgres.sql(
          "r2dbc",
          "update event_journal set db_timestamp = '2020-01-01' where persistence_id = 'Cart|Aa'");
      postgres.sql(
          "r2dbc", "insert into akka_projection_management values ('totals', 'a', true, 0)");
      assertEquals(List.of("totals"), result(migration.finish()).projections());
      assertCarriedOver(own, "totals", "Cart");
      assertTrue(storedIn(own, new ProjectionRecordId.Instance("totals", "a")).isPaused());
      old.notebook("Cart|BB").write(2).deleteEventsTo(2);
      assertMessageContains(
          failureOf(old.migrationTo(newJournal(true)).finish()), "[totals] have not handled");
    } finally {
      postgres.sql(
          "r2dbc", "truncate akka_projection_timestamp_offset_store, akka_projection_management");
    }
  }

  @Test
  void the_tables_are_found_in_the_schema_that_the_r2dbc_plugin_uses() {
    postgres.empty("r2dbc");
    postgres.sql("r2dbc", "create schema tenant");
    for (String table : List.of("event_journal", "snapshot", "durable_state")) {
      postgres.sql("r2dbc", "create table tenant.%s (like %<s including all)".formatted(table));
    }
    Plugins plugins = new Plugins("tenant.journal", "tenant.query", "tenant.snapshot");
    AnyJournal old = new AnyJournal(() -> kit.node(1), plugins, "tenant.state");
    AnyJournal own = newJournal(true);
    old.notebook("a").write(1).storeSnapshot(2).write(3);
    result(old.states().upsertObject("Cart|a", /* revision= */ 1, /* value= */ 4, /* tag= */ ""));

    result(old.migrationTo(own).finish());

    assertEquals(List.of(2, 3), own.notebook("a").recovered());
    assertEquals(Optional.of(4), own.pluginClient().loadState("Cart|a").value());
  }

  // <!-- /r2dbc -->

  // <!-- akka -->
  @Test
  void
      migration_supports_r2dbc_with_a_connection_url_a_custom_schema_json_columns_and_a_custom_state_table() {
    postgres.sql("r2dbc", "create schema own");
    Map.of(
            "event_journal",
            "event_payload",
            "snapshot",
            "snapshot",
            "durable_state",
            "state_payload")
        .forEach(
            (table, column) ->
                postgres.sql(
                    "r2dbc",
                    "create table own.%s (like %<s including all); alter table own.%<s alter %s type jsonb using '0'"
                        .formatted(table, column)));
    postgres.sql("r2dbc", "alter table own.durable_state rename to carts");
    AnyJournal json =
        new AnyJournal(
            () -> kit.node(1),
            new Plugins("json.journal", "json.query", "json.snapshot"),
            "json.state");
    AnyJournal first = newJournal(true);
    AnyJournal last = newJournal(true);
    first.notebook("a").write("[1]").storeSnapshot("[2]").write("[\"é\"]").deleteEventsTo(1);
    result(first.states().upsertObject("Cart|a", 1, "[4]", ""));
    result(first.states().deleteObject("Cart|b", 1));

    result(first.migrationTo(json).finish());
    result(json.migrationTo(last).finish());

    assertEquals(List.of("[2]", "[\"é\"]"), last.notebook("a").recovered());
    assertEquals(Optional.of("[4]"), last.pluginClient().loadState("Cart|a").value());
    assertEquals(1, last.pluginClient().loadState("Cart|b").revision());
  }

  // <!-- /akka -->

  private static ProjectionRecord storedIn(AnyJournal own, ProjectionRecordId id) {
    return result(ProjectionOffsets.get(own.system()).call(store -> store.read(id))).record();
  }

  private static void assertCarriedOver(AnyJournal own, String projection, String... selections) {
    ProjectionRecord carried = storedIn(own, new ProjectionRecordId.Migrated(projection));
    assertEquals(
        Set.of(selections),
        carried.migratedSelections().stream().map(IndexKey::name).collect(Collectors.toSet()));
    var start = (ProjectionSource.Query) carried.source();
    assertEquals(
        JournalStores.of(own.system(), own.plugins().journal()).journal(), start.journal());
  }

  @Test
  void
      migration_requires_accepting_a_lost_tag_order_and_caught_up_projections_and_then_copies_their_offsets() {
    AnyJournal old = emptied("jdbc");
    AnyJournal own = newJournal(false);
    List.of("a", "b").forEach(it -> old.notebook(it).write(new Tagged(it, Set.of("carts-1"))));
    String offset =
        "insert into akka_projection_offset_store select '%s', '%s', max(event_id), 'SEQ' from event_tag where tag = '%s'";
    postgres.sql(
        "jdbc",
        "create table akka_projection_offset_store (projection_name text, projection_key text, current_offset text, manifest text, mergeable boolean)");
    try {
      postgres.sql("jdbc", offset.formatted("dropped", "single", "carts-1"));
      old.notebook("a")
          .write(
              new Tagged("c", Set.of("carts-1")),
              new Tagged("d", Set.of("carts-2")),
              new Tagged("e", Set.of("other")));
      postgres.sql("jdbc", offset.formatted("totals", "carts-1", "carts-1"));
      Function<Set<String>, CompletionStage<Progress>> ignoring =
          names ->
              JournalMigration.of(
                      old.system(),
                      old.plugins(),
                      own.plugins(),
                      Options.of(Set.of("totals"))
                          .withIgnoredProjections(names)
                          .accepting(Risk.values()),
                      it -> {})
                  .finish();

      assertMessageContains(
          failureOf(old.migrationTo(own).catchUp()), "'carts-1'", "partitions = 1");
      assertMessageContains(
          failureOf(ignoring.apply(Set.of())), "[dropped, totals] have not handled");
      postgres.sql("jdbc", offset.formatted("totals", "carts-2", "carts-2"));
      postgres.sql(
          "jdbc",
          "insert into akka_projection_offset_store values ('feed', 'one', '7', 'LNG', false), ('topic', 'orders-0', '41@3', 'STR', true)");
      assertEquals(List.of("totals"), result(ignoring.apply(Set.of("dropped"))).projections());
      assertCarriedOver(own, "totals", "carts-1", "carts-2");
      assertEquals(ProjectionRecord.NEW, storedIn(own, new ProjectionRecordId.Migrated("dropped")));
      assertEquals(
          List.of(new SerializedOffset("", "LNG", "7")),
          storedIn(own, new ProjectionRecordId.Instance("feed", "one")).offset());
      assertEquals(
          List.of(new SerializedOffset("orders-0", "STR", "41@3")),
          storedIn(own, new ProjectionRecordId.Migrated("topic")).offset());
      postgres.sql(
          "jdbc", "insert into event_tag select min(event_id), 'forgotten' from event_tag");
      assertMessageContains(failureOf(ignoring.apply(Set.of("dropped"))), "Entity a", "forgotten");
    } finally {
      postgres.sql("jdbc", "drop table akka_projection_offset_store");
    }
  }

  @Test
  void a_jdbc_projection_is_not_carried_over_if_neither_its_key_nor_its_last_event_shows_its_tag() {
    AnyJournal old = emptied("jdbc");
    old.notebook("a").write(new Tagged("a", Set.of("carts", "sales")));
    postgres.sql(
        "jdbc",
        "create table akka_projection_offset_store as select 'totals' projection_name, 'single' projection_key, max(event_id)::text current_offset, 'SEQ' manifest, false mergeable from event_tag");
    try {
      Options options = Options.of(Set.of("totals")).accepting(Risk.values());

      assertMessageContains(
          failureOf(old.migrationTo(newJournal(true), options).finish()),
          "[totals] may skip events");
    } finally {
      postgres.sql("jdbc", "drop table akka_projection_offset_store");
    }
  }

  @ParameterizedTest
  @MethodSource("references")
  void the_source_journal_rejects_writes_after_a_migration_in_either_direction(String name) {
    AnyJournal old = emptied(name);
    AnyJournal own = newJournal(true);
    Notebook forgotten = old.notebook("a").write(1);

    result(old.migrationTo(own, Options.of(Set.of())).finish());
    failureOf(forgotten.writeAsync("lost"));
    // R2DBC has one text for each violated constraint.
    assertMessageContains(
        failureOf(old.states().upsertObject("b", 1, "lost", "")),
        name.equals("jdbc") ? "closed_by_tidemark" : "Insert failed");
    forgotten = own.notebook("a").write(2);

    result(own.migrationTo(old, Options.of(Set.of())).finish());
    assertMessageContains(failureOf(forgotten.writeAsync("lost")), "moved to another");
    old.notebook("a").write(3);
    assertEquals(List.of(1, 2, 3), old.notebook("a").recovered());

    AnyJournal next = newJournal(true);
    result(old.migrationTo(next, Options.of(Set.of())).finish());
    try {
      Throwable stale = failureOf(own.migrationTo(old, Options.of(Set.of())).finish());
      failureOf(old.notebook("a").writeAsync("lost"));
      assertMessageContains(stale, "closed both");
    } finally {
      // Other tests need the database open.
      result(next.migrationTo(old).catchUp());
    }
  }

  @Test
  void a_row_that_is_too_large_for_the_heap_fails_the_migration_with_an_explanation() {
    AnyJournal source = emptied("jdbc");
    postgres.sql(
        "jdbc",
        """
        insert into snapshot (persistence_id, sequence_number, created, snapshot_ser_id,
          snapshot_ser_manifest, snapshot_payload) values ('Cart|1', 1, 1, 1, '', repeat('x', %s)::bytea)"""
            .formatted(Runtime.getRuntime().maxMemory() / 16));

    assertMessageContains(
        failureOf(source.migrationTo(newJournal(true)).finish()), "snapshot", "has a row of");
  }
}
