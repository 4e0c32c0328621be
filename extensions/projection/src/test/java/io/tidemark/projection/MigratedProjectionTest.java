package io.tidemark.projection;

import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.projection.RunningProjections.eventually;
import static io.tidemark.projection.RunningProjections.handler;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.typed.ActorSystem;
import akka.persistence.journal.Tagged;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.ProjectionManagement;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.Notebook;
import io.tidemark.migration.JournalMigration;
import io.tidemark.migration.JournalMigration.Options;
import io.tidemark.migration.JournalMigration.Plugins;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Migrates from the default journal, which holds the offsets, to one with fewer partitions. */
@Tag("long")
class MigratedProjectionTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              include required(classpath("tidemark-journal.conf"))
              # Akka repeats a request after this time, which would rewind twice on a busy host.
              akka.projection.management { ask-timeout = 60 s, operation-timeout = 60 s }
              new.journal = ${tidemark.entities.journal} { journal-name = second, partitions = 2 }
              new.snapshot-store = ${tidemark.entities.snapshot-store} { journal-name = second, partitions = 2 }
              new.query = ${tidemark.entities.query} { journal-name = second, partitions = 2, write-plugin = new.journal }
              """);

  private static final Plugins NEW = new Plugins("new.journal", "new.query", "new.snapshot-store");
  private static final Duration SOON = Duration.ofMillis(100);

  private final ActorSystem<Void> system = TIDEMARK.node(1);
  private final RunningProjections projections = new RunningProjections(system);
  private final List<String> seen = new CopyOnWriteArrayList<>();

  private void start(String query, int ranges) {
    projections.start(
        TidemarkProjection.atLeastOnce(
                ProjectionId.of("by-tag", "carts"),
                EventSourcedProvider.<String>eventsByTag(system, query, "carts"),
                () -> handler(it -> seen.add("tag " + it.event())))
            .withRestartBackoff(SOON, SOON, 0));
    projections.start(
        TidemarkProjection.atLeastOnce(
                ProjectionId.of("unlisted", "all"),
                EventSourcedProvider.<String>eventsBySlices(system, query, "Cart", 0, 1023),
                () -> handler(it -> seen.add("unlisted " + it.event())))
            .withRestartBackoff(SOON, SOON, 0));
    for (var range : EventSourcedProvider.sliceRanges(system, query, ranges)) {
      projections.start(
          TidemarkProjection.atLeastOnce(
                  ProjectionId.of("by-slices", range.first() + "-" + range.second()),
                  EventSourcedProvider.<String>eventsBySlices(
                      system, query, "Cart", range.first(), range.second()),
                  () -> handler(it -> seen.add("slices " + it.event())))
              .withRestartBackoff(SOON, SOON, 0));
    }
  }

  private void stopAfter(String... expected) {
    eventually().until(() -> seen.size() >= expected.length);
    projections.stopAll();
    assertThat(seen).containsExactlyInAnyOrder(expected);
    seen.clear();
  }

  private JournalMigration migrationKeeping(String... names) {
    return JournalMigration.of(system, Plugins.TIDEMARK, NEW, Options.of(Set.of(names)), it -> {});
  }

  private static Tagged event(String name) {
    return new Tagged(name, Set.of("carts", "sales"));
  }

  @Test
  void only_the_listed_projections_continue_after_the_copied_events_and_all_keep_their_names() {
    Notebook cart = Notebook.of(system, "Cart|a", "", "").write(event("early"));
    start(JournalQueries.IDENTIFIER, 1);
    stopAfter("tag early", "slices early", "unlisted early");
    cart.write(event("late"));
    JournalMigration migration = migrationKeeping("by-tag", "by-slices");
    assertMessageContains(
        failureOf(migration.finish()), "[by-slices, by-tag, unlisted] have not handled");
    start(JournalQueries.IDENTIFIER, 1);
    stopAfter("tag late", "slices late", "unlisted late");

    projections.start(
        TidemarkProjection.atLeastOnce(
            ProjectionId.of("retagged", "carts"),
            EventSourcedProvider.<String>eventsByTag(system, JournalQueries.IDENTIFIER, "carts"),
            () -> handler(it -> seen.add(it.event()))));
    stopAfter("early", "late");
    migration = migrationKeeping("by-tag", "by-slices", "retagged");

    assertEquals(
        List.of("by-slices", "by-tag", "retagged", "unlisted"),
        result(migration.finish()).projections());
    Notebook.of(system, "Cart|a", NEW.journal(), NEW.snapshotStore()).write(event("new"));

    start(NEW.query(), 2);
    stopAfter("tag new", "slices new", "unlisted early", "unlisted late", "unlisted new");
    start(NEW.query(), 2);
    projections.awaitManageable(ProjectionId.of("by-tag", "carts"));
    result(ProjectionManagement.get(system).clearOffset(ProjectionId.of("by-tag", "carts")));
    stopAfter("tag early", "tag late", "tag new");

    // The listed projection had not read this tag before the migration.
    projections.start(
        TidemarkProjection.atLeastOnce(
            ProjectionId.of("by-tag", "sales"),
            EventSourcedProvider.<String>eventsByTag(system, NEW.query(), "sales"),
            () -> handler(it -> seen.add(it.event()))));
    stopAfter("early", "late", "new");

    projections.start(
        TidemarkProjection.atLeastOnce(
            ProjectionId.of("retagged", "carts"),
            EventSourcedProvider.<String>eventsBySlices(system, NEW.query(), "Cart", 0, 1023),
            () -> handler(it -> seen.add(it.event()))));
    eventually().until(projections::failures, it -> it.contains("between tags and slices"));
    stopAfter();
  }
}
