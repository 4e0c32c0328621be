package io.tidemark.migration;

import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.persistence.PersistentRepr;
import akka.persistence.SnapshotMetadata;
import akka.persistence.journal.inmem.InmemJournal;
import akka.persistence.query.Offset;
import akka.persistence.query.PersistenceQuery;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.NewTopic;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.Notebook;
import io.tidemark.entities.Outbox;
import io.tidemark.entities.ReplicatedJournal;
import io.tidemark.entities.SharedNode;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.migration.JournalMigration.Plugins;
import io.tidemark.migration.JournalMigration.Progress;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import scala.runtime.BoxedUnit;

/**
 * Migrations from a plugin whose storage is unknown. {@link ReferenceJournalsTest} has the others.
 */
class MigrationTest {
  private static final String SETTINGS =
      """
      include required(classpath("tidemark-journal.conf"))
      copy-of-default = ${tidemark.entities.journal}
      inmem = ${akka.persistence.journal.inmem} { class = "io.tidemark.migration.MigrationTest$OldJournal" }
      """
          + Stream.of(
                  "old",
                  "brief",
                  "left",
                  "ahead",
                  "behind",
                  "retired",
                  "adopted",
                  "entered",
                  "leaving",
                  "first",
                  "second",
                  "third",
                  "stray",
                  "occupied")
              .map(name -> AnyJournal.settingsOf(name, 1))
              .collect(Collectors.joining());

  @RegisterExtension
  static final TidemarkTestKit TIDEMARK = TidemarkTestKit.singleNode().withSettings(SETTINGS);

  private static final Plugins OLD = new Plugins("inmem", "unused", "old.snapshot-store");

  /** Each runs once, before an entity's next replay. */
  private static final Map<String, Runnable> ON_REPLAY = new ConcurrentHashMap<>();

  /** It reads a replay's limit as a range of numbers. For a "Liar", a limit also hides events. */
  public static final class OldJournal extends InmemJournal {
    @Override
    public scala.concurrent.Future<BoxedUnit> asyncReplayMessages(
        String id, long from, long to, long max, scala.Function1<PersistentRepr, BoxedUnit> each) {
      Optional.ofNullable(ON_REPLAY.remove(id)).ifPresent(Runnable::run);
      long first = id.startsWith("Liar") && max < Long.MAX_VALUE ? from + 1 : from;
      return super.asyncReplayMessages(id, first, to - from < max ? to : from + max - 1, max, each);
    }
  }

  private static <T> List<T> all(Source<T, ?> source) {
    return result(source.runWith(Sink.seq(), TIDEMARK.node(1)));
  }

  private static Notebook migrated(String id) {
    return Notebook.of(TIDEMARK.node(1), id, "", "");
  }

  private static Notebook old(String id) {
    return Notebook.of(TIDEMARK.node(1), id, OLD.journal(), OLD.snapshotStore());
  }

  private static CompletionStage<Progress> migrate(String id, Consumer<Progress> listener) {
    return JournalMigration.run(
        TIDEMARK.node(1), OLD, Plugins.TIDEMARK, Source.single(id), Set.of(), listener);
  }

  private static List<Object> bySlices(String plugin, String type) {
    return all(
        PersistenceQuery.get(TIDEMARK.node(1))
            .getReadJournalFor(JournalQueries.class, plugin)
            .currentEventsBySlices(type, 0, 1023, Offset.noOffset())
            .map(it -> it.event()));
  }

  @Test
  void a_migration_to_a_copy_of_the_source_plugin_is_rejected() {
    JournalMigration.Plugins source = JournalMigration.Plugins.TIDEMARK;
    var copy =
        new JournalMigration.Plugins("copy-of-default", source.query(), source.snapshotStore());
    JournalMigration.Options options = JournalMigration.Options.of(Set.of());

    assertThatThrownBy(() -> JournalMigration.of(TIDEMARK.node(1), source, copy, options, it -> {}))
        .hasMessageContaining("the same journal");
  }

  @Test
  void events_after_a_long_deleted_range_are_copied() {
    old("Retained|a")
        .write(IntStream.range(0, 2_001).boxed().toArray())
        .storeSnapshot("all")
        .deleteEventsTo(2_000)
        .write("last");

    assertEquals(2, result(migrate("Retained|a", it -> {})).copiedEvents());

    assertEquals(List.of("all", "last"), migrated("Retained|a").recovered());
  }

  @Test
  @Tag("long")
  void
      an_entity_whose_events_are_all_deleted_is_migrated_without_a_placeholder_event_and_can_continue() {
    old("Emptied|a").write(1, 2, 3).storeSnapshot("all").deleteEventsTo(3);

    result(migrate("Emptied|a", it -> {}));
    migrated("Emptied|a").write(4);

    assertEquals(List.of(4), bySlices(JournalQueries.IDENTIFIER, "Emptied"));
    assertEquals(List.of("all", 4), migrated("Emptied|a").recovered());
  }

  @Test
  @Tag("long")
  void verification_fails_the_migration_if_the_source_hid_events_from_the_copy() {
    old("Liar|a").write(1, 2, 3);

    assertMessageContains(failureOf(migrate("Liar|a", it -> {})), "Liar|a", "is 3 in the source");
  }

  @Test
  @Tag("long")
  void a_write_to_the_source_after_an_entity_was_verified_fails_the_migration() {
    Notebook running = old("Busy|a").write(1);

    var migration =
        migrate(
            "Busy|a",
            it -> {
              if (it.entities() == 1) {
                running.write(2);
              }
            });

    assertMessageContains(failureOf(migration), "The source has changed");
  }

  @Test
  @Tag("long")
  void repeating_a_finished_migration_does_not_restore_a_purged_entity() {
    List<String> ids = List.of("Again|purged", "Again|later");
    ids.forEach(it -> old(it).write(1));
    result(migrate("Again|purged", it -> {}));

    result(ReplicatedJournal.get(TIDEMARK.node(1)).purge("Again|purged"));
    result(migrate("Again|later", it -> {}));

    failureOf(
        JournalMigration.run(
            TIDEMARK.node(1), OLD, Plugins.TIDEMARK, Source.from(ids), Set.of(), it -> {}));

    assertEquals(List.of(), migrated("Again|purged").recovered());
  }

  @Test
  void repeating_a_finished_migration_fails_and_leaves_the_changed_target_intact_and_writable() {
    AnyJournal old = AnyJournal.tidemark(() -> TIDEMARK.node(1), "retired");
    AnyJournal own = AnyJournal.tidemark(old.node(), "adopted");
    List.of("purged", "retained", "cleaned").forEach(it -> old.notebook(it).write(1, 2));
    result(old.migrationTo(own).finish());
    result(
        JournalStores.of(own.system(), "adopted.journal")
            .call(it -> it.events().purge("purged", "", false)));
    result(
        JournalStores.of(own.system(), "retired.journal")
            .call(it -> it.events().purge("cleaned", "", false)));
    own.notebook("retained").storeSnapshot("all").deleteEventsTo(1);
    own.notebook("new").storeSnapshot("only");

    assertMessageContains(failureOf(old.migrationTo(own).finish()), "differ: 4", "keep the target");

    assertEquals(List.of(), own.notebook("purged").recovered());
    assertEquals(List.of("all"), own.notebook("retained").recovered());
    assertEquals(List.of("only"), own.notebook("new").recovered());
    assertEquals(List.of(1, 2), own.notebook("cleaned").write(3).recovered());
  }

  @Test
  void recovery_fails_on_the_target_before_the_migration_finishes_and_on_the_source_afterwards() {
    AnyJournal old = AnyJournal.tidemark(() -> TIDEMARK.node(1), "ahead");
    AnyJournal own = AnyJournal.tidemark(old.node(), "behind");
    var options = JournalMigration.Options.of(Set.of());
    old.notebook("a").write(1);
    result(old.states().upsertObject("a", 1, "first", ""));

    result(old.migrationTo(own, options).catchUp());
    assertMessageContains(failureOf(own.states().getObject("a")), "has not finished");
    assertMessageContains(result(own.notebook("a").recoveryFailure()), "has not finished");

    result(old.migrationTo(own, options).finish());
    assertMessageContains(result(old.notebook("a").recoveryFailure()), "moved to another");
    assertEquals(1, result(old.migrationTo(own, options).finish()).states());
    assertEquals(List.of(1), own.notebook("a").recovered());
  }

  @Test
  @Tag("long")
  void
      repeating_an_old_migration_does_not_reopen_a_target_that_has_since_been_migrated_elsewhere() {
    AnyJournal first = AnyJournal.tidemark(() -> TIDEMARK.node(1), "first");
    AnyJournal second = AnyJournal.tidemark(first.node(), "second");
    AnyJournal third = AnyJournal.tidemark(first.node(), "third");
    first.notebook("a").write(1);
    result(first.migrationTo(second).finish());
    result(second.migrationTo(third, JournalMigration.Options.of(Set.of())).finish());

    assertMessageContains(failureOf(first.migrationTo(second).finish()), "moved on");
    assertMessageContains(result(second.notebook("a").recoveryFailure()), "moved to another");
  }

  @Test
  void a_migration_into_a_target_with_unrelated_entities_fails_before_copying_anything() {
    AnyJournal stray = AnyJournal.tidemark(() -> TIDEMARK.node(1), "stray");
    AnyJournal own = AnyJournal.tidemark(stray.node(), "occupied");
    stray.notebook("a").write(1);
    own.notebook("b").write(2);

    assertMessageContains(failureOf(stray.migrationTo(own).finish()), "Entity b");
    assertEquals(List.of(), own.notebook("a").recovered());
  }

  @Test
  @Tag("long")
  void a_migration_fails_without_overwriting_an_entity_that_has_different_events_in_the_target() {
    old("Twin|a").write(1, 2, 3).deleteEventsTo(2);
    migrated("Twin|a").write("own");

    assertMessageContains(failureOf(migrate("Twin|a", it -> {})), "Twin|a", "another event");
    assertEquals(List.of("own"), migrated("Twin|a").recovered());
  }

  @Test
  void a_snapshot_saved_during_one_catch_up_round_and_then_deleted_does_not_remain_in_the_target() {
    AnyJournal source = new AnyJournal(() -> TIDEMARK.node(1), OLD, "");
    old("Brief|a").write(1);
    old("Brief|b").write(1);
    var ids = new TreeSet<>(Set.of("Brief|a", "Brief|b"));
    var options = JournalMigration.Options.of(Set.of()).withPersistenceIds(ids);
    var migration =
        JournalMigration.of(
            TIDEMARK.node(1),
            OLD,
            new Plugins("brief.journal", "brief.query", "brief.snapshot-store"),
            options,
            it -> {});
    ON_REPLAY.put(
        "Brief|b",
        () -> source.pluginClient().saveSnapshot(new SnapshotMetadata("Brief|a", 1, 0), "brief"));

    result(migration.catchUp());
    source.deleteSnapshots("Brief|a");
    result(migration.catchUp());

    assertEquals(
        List.of(1), AnyJournal.tidemark(source.node(), "brief").notebook("Brief|a").recovered());
  }

  @Test
  void entities_can_be_migrated_from_tidemark_to_another_journal_plugin() {
    // The outboxes of other tests would be behind.
    AnyJournal own = AnyJournal.tidemark(() -> TIDEMARK.node(1), "leaving");
    own.notebook("Leaving|a").write(1, 2).storeSnapshot("two").write(3).deleteEventsTo(2);

    result(
        JournalMigration.run(
            TIDEMARK.node(1), own.plugins(), OLD, Source.single("Leaving|a"), Set.of(), it -> {}));

    assertEquals(List.of("two", 3), old("Leaving|a").recovered());
  }

  @Test
  @Tag("long")
  void outboxes_and_the_after_migration_query_skip_the_migrated_events() {
    old("Moved|a").write("old", "large".repeat(120_000));
    result(migrate("Moved|a", it -> {}));
    migrated("Moved|a").write("new");
    var producer =
        ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string());
    result(TIDEMARK.client().ensureTopic(NewTopic.of("moved", 1, 1)));

    Outbox outbox =
        Outbox.<String, String, String>start(
            TIDEMARK.node(1),
            "moved",
            "Moved",
            producer,
            it -> List.of(new ProducerRecord<>("moved", "", it.event())));

    assertEquals(List.of("new"), SharedNode.awaitMessages(TIDEMARK, "moved", 1));
    outbox.stop();
    result(Outbox.remove(TIDEMARK.node(1), "moved"));
    assertEquals(List.of("new"), bySlices(JournalQueries.AFTER_MIGRATION, "Moved"));
    assertEquals(3, bySlices(JournalQueries.IDENTIFIER, "Moved").size());
  }

  @Test
  @Tag("long")
  void a_migration_out_of_tidemark_cannot_finish_until_the_outboxes_have_caught_up() {
    AnyJournal own = AnyJournal.tidemark(() -> TIDEMARK.node(1), "left");
    var migration =
        own.migrationTo(
            AnyJournal.tidemark(own.node(), "entered"), JournalMigration.Options.of(Set.of()));
    CompletableFuture<Boolean> published = new CompletableFuture<>();
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    Function<EventEnvelope<String>, CompletionStage<?>> handler =
        it -> it.event().equals("late") ? released : CompletableFuture.completedFuture(true);
    Notebook cart = own.notebook("Cart|a").write("early");
    Outbox outbox =
        Outbox.<String, String, String>start(
            own.system(),
            "left.journal",
            "mail",
            "Cart",
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()),
            it -> {
              published.complete(true);
              result(handler.apply(it));
              return List.of();
            });
    result(published);
    cart.write("late").storeSnapshot("all").deleteEventsTo(1);

    assertMessageContains(failureOf(migration.finish()), "[outbox/mail@left] have not handled");

    released.complete(true);
    own.notebook("Other|a").write("of no interest");
    await()
        .atMost(Duration.ofSeconds(60))
        .ignoreExceptions()
        .untilAsserted(
            () ->
                assertEquals(
                    List.of("outbox/mail@left"), result(migration.finish()).projections()));
    outbox.stop();
  }
}
