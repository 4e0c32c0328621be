package io.tidemark.projection;

import static io.tidemark.entities.JournalQueries.IDENTIFIER;
import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.projection.RunningProjections.AWAIT_TIMEOUT;
import static io.tidemark.projection.RunningProjections.eventually;
import static io.tidemark.projection.RunningProjections.handler;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.state.javadsl.DurableStateUpdateStore;
import akka.projection.Projection;
import akka.projection.ProjectionId;
import akka.projection.RunningProjection;
import akka.projection.RunningProjectionManagement;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.ProjectionManagement;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.Notebook;
import io.tidemark.entities.ReplicatedJournal;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.projection.ProjectionOffsets;
import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord.Owner;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import io.tidemark.internal.readers.ReaderRequest.Register;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import scala.Option;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/** What a projection's registration in the journal does for it, and to it. */
@Tag("long")
class RegisteredProjectionTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              include required(classpath("tidemark-journal.conf"))
              tidemark.entities.partitions = 2
              tidemark.resized-projections = [Declared, Gained, Hidden, Merged, Unread]
              akka.projection.management { ask-timeout = 60 s, operation-timeout = 60 s }
              """);

  private static final Duration SOON = Duration.ofMillis(20);

  private final ActorSystem<Void> system = TIDEMARK.node(1);
  private final RunningProjections projections = new RunningProjections(system);
  private final ProjectionManagement management = ProjectionManagement.get(system);
  private final ReplicatedJournal journal = ReplicatedJournal.get(system);
  private final List<String> seen = new CopyOnWriteArrayList<>();

  @AfterEach
  void stopProjections() {
    projections.stopAll();
  }

  private ProjectionId start(String name, String key, String entityType) {
    return start(name, key, entityType, 1023);
  }

  private ProjectionId start(String name, String key, String entityType, int maxSlice) {
    return start(name, key, entityType, 0, maxSlice);
  }

  private ProjectionId start(
      String name, String key, String entityType, int minSlice, int maxSlice) {
    ProjectionId id = ProjectionId.of(name, key);
    projections.start(
        TidemarkProjection.atLeastOnce(
                id,
                EventSourcedProvider.<String>eventsBySlices(
                    system, IDENTIFIER, entityType, minSlice, maxSlice),
                () -> handler(it -> seen.add(it.event())))
            .withSaveOffset(1, SOON)
            .withRestartBackoff(SOON, SOON, 0));
    return id;
  }

  /** Starts a projection that has the name of its entity type, and lets it handle one event. */
  private ProjectionId startAndCatchUp(String name) {
    ProjectionId id = start(name, "0", name);
    entity(name + "|first").write("first");
    projections.awaitManageable(id);
    result(journal.awaitProjection(name + "|first", id, management::getOffset, AWAIT_TIMEOUT));
    return id;
  }

  private Notebook entity(String persistenceId) {
    return Notebook.of(system, persistenceId, "", "");
  }

  @Test
  void a_paused_projection_receives_deleted_and_purged_events_but_a_later_one_no_purged_events() {
    var admin = TIDEMARK.client().admin();
    ProjectionId id = startAndCatchUp("Paused");
    result(admin.alterTopicConfigs("__journal", Map.of("min.compaction.lag.ms", "0"), List.of()));
    result(management.pause(id));
    entity("Paused|1").write("purged");
    result(journal.purge("Paused|1"));
    entity("Paused|1").write("deleted").write("kept").deleteEventsTo(1);

    result(admin.compact("__journal"));
    result(management.resume(id));

    eventually().until(() -> seen.contains("kept"));
    assertThat(seen).containsExactly("first", "purged", "deleted", "kept");
    seen.clear();
    start("Later", "0", "Paused");
    eventually().until(() -> seen.contains("kept"));
    assertThat(seen).doesNotContain("purged");
  }

  @Test
  void a_rebuild_receives_the_events_of_a_later_purge_but_not_those_of_an_earlier_one() {
    entity("Rebuilt|earlier").write("purged earlier");
    entity("Rebuilt|later").write("purged later");
    ProjectionId id = startAndCatchUp("Rebuilt");
    eventually().until(() -> seen.size() == 3);
    result(management.pause(id));
    result(journal.purge("Rebuilt|earlier"));
    // The running projection would raise its limits to its saved offsets within a minute.
    var reader =
        new Query(
                JournalStores.of(system).journal(),
                IndexKey.type(StreamId.Kind.EVENTS, id.name()),
                0,
                1023)
            .readerId(id.name());
    for (int partition : List.of(0, 1)) {
      result(
          JournalStores.of(system)
              .call(
                  it -> it.partitions().updateReader(partition, new Register(reader, 1_000_000))));
    }
    seen.clear();

    result(management.clearOffset(id));
    result(journal.purge("Rebuilt|later"));
    result(management.resume(id));

    result(journal.awaitProjection("Rebuilt|first", id, management::getOffset, AWAIT_TIMEOUT));
    eventually().until(() -> seen.size() >= 2);
    assertThat(seen).containsExactlyInAnyOrder("first", "purged later");
  }

  /** Lets two instances handle an event each, then stops them, with the first one paused. */
  private List<String> runTwoInstancesAndPauseTheFirst(String name) {
    List<String> entities =
        List.of(twoIdsInSlices(name, 0, 511).get(0), twoIdsInSlices(name, 512, 1023).get(0));
    entities.forEach(it -> entity(it).write(it));
    List<ProjectionId> ids =
        List.of(start(name, "0", name, 0, 511), start(name, "1", name, 512, 1023));
    for (int i = 0; i < ids.size(); i++) {
      projections.awaitManageable(ids.get(i));
      result(
          journal.awaitProjection(
              entities.get(i), ids.get(i), management::getOffset, AWAIT_TIMEOUT));
    }
    result(management.pause(ids.get(0)));
    projections.stopAll();
    seen.clear();
    return entities;
  }

  @Test
  void clearing_the_offset_covers_the_slices_that_a_paused_instance_has_gained() {
    List<String> entities = runTwoInstancesAndPauseTheFirst("Merged");
    ProjectionId id = start("Merged", "0", "Merged");
    projections.awaitManageable(id);

    result(management.clearOffset(id));
    result(journal.purge(entities.get(1)));
    result(management.resume(id));

    eventually().until(() -> seen.containsAll(entities));
  }

  @Test
  void a_new_offset_skips_nothing_in_the_slices_that_the_instance_gains_afterwards() {
    List<String> entities = runTwoInstancesAndPauseTheFirst("Gained");
    entity(entities.get(1)).write("unread");
    ProjectionId id = start("Gained", "0", "Gained", 511);
    projections.awaitManageable(id);
    result(management.updateOffset(id, Offset.timestamp(Instant.now().plusSeconds(60))));
    projections.stopAll();

    start("Gained", "0", "Gained");
    projections.awaitManageable(id);
    result(management.resume(id));

    eventually().until(() -> !seen.isEmpty());
    assertThat(seen).containsExactly("unread");
  }

  @Test
  void a_resized_instance_whose_provider_hides_its_slices_changes_its_offset_only_while_it_runs() {
    List<String> entities = runTwoInstancesAndPauseTheFirst("Hidden");
    ProjectionId id = ProjectionId.of("Hidden", "0");
    // ProjectionManagement would only log the reason, and retry until its timeout.
    RunningProjection paused = withOwnProvider(id).run(system);

    Future<Done> cleared = ((RunningProjectionManagement<?>) paused).setOffset(Option.empty());

    assertThatThrownBy(() -> result(FutureConverters.asJava(cleared)))
        .hasMessageContaining("implement BySlicesSourceProvider");
    result(FutureConverters.asJava(paused.stop()));
    projections.start(withOwnProvider(id));
    projections.awaitManageable(id);
    result(management.resume(id));
    entity(entities.get(1)).write("running");
    eventually().until(() -> seen.contains("running"));
    result(management.clearOffset(id));
    eventually().until(() -> seen.containsAll(entities));
  }

  @Test
  void an_instance_that_waits_for_its_slices_refuses_to_clear_their_offset() {
    startAndCatchUp("Waiting");
    RunningProjection waiting = withOwnProvider(ProjectionId.of("Waiting", "new")).run(system);

    Future<Done> cleared = ((RunningProjectionManagement<?>) waiting).setOffset(Option.empty());

    assertThatThrownBy(() -> result(FutureConverters.asJava(cleared)))
        .hasMessageContaining("has not started to read its slices");
    waiting.stop();
  }

  @Test
  void a_projection_that_restarts_every_few_seconds_lets_compaction_pass_what_it_has_processed() {
    ProjectionId id = startAndCatchUp("Restarted");
    result(management.pause(id));
    entity("Restarted|1").write("deleted").write("kept").deleteEventsTo(1);
    eventually().until(() -> projections.awaitedReaders().contains("projection/Restarted"));

    eventually()
        .pollInterval(Duration.ofSeconds(1))
        .until(
            () -> {
              result(management.pause(id));
              result(management.resume(id));
              return !projections.awaitedReaders().contains("projection/Restarted");
            });
  }

  private Source<EventEnvelope<String>, NotUsed> currentEvents(String entityType, Offset start) {
    return JournalQueries.get(system).currentEventsBySlices(entityType, 0, 1023, start);
  }

  private void startFinite(ProjectionId id, String entityType) {
    var provider =
        new QueryProvider<EventEnvelope<String>>(
            stored -> currentEvents(entityType, stored.orElse(Offset.noOffset())),
            EventEnvelope::offset);
    projections.start(
        TidemarkProjection.atMostOnce(id, provider, () -> handler(it -> seen.add(it.event()))));
  }

  @Test
  void a_finite_query_receives_purged_events_and_its_cleared_offset_applies_to_a_live_query() {
    ProjectionId id = startAndCatchUp("Finite");
    projections.stopAll();
    entity("Finite|1").write("purged");
    result(journal.purge("Finite|1"));

    startFinite(id, "Finite");
    eventually().until(() -> seen.contains("purged"));
    result(management.pause(id));
    result(management.clearOffset(id));
    projections.stopAll();
    seen.clear();
    start("Finite", "0", "Finite");
    projections.awaitManageable(id);
    result(management.resume(id));

    eventually().until(() -> seen.contains("first"));
  }

  @Test
  void the_offset_of_a_finite_query_is_refused_for_another_entity_type() {
    entity("Retyped|1").write("a");
    startFinite(ProjectionId.of("Retyped", "0"), "Retyped");
    eventually().until(() -> seen.contains("a"));
    projections.stopAll();

    start("Retyped", "0", "Other");

    eventually().until(projections::failures, it -> it.contains("so it would skip"));
  }

  @Test
  void a_provider_that_catches_up_and_then_starts_a_second_query_fails_but_skips_no_event() {
    ProjectionId id = startAndCatchUp("CatchUp");
    projections.stopAll();
    entity("CatchUp|1").write("a").write("b");
    var provider =
        new QueryProvider<EventEnvelope<String>>(
            stored -> {
              AtomicReference<Offset> last = new AtomicReference<>(stored.orElseThrow());
              return currentEvents("CatchUp", last.get())
                  .map(
                      envelope -> {
                        last.set(envelope.offset());
                        return envelope;
                      })
                  .concatLazy(
                      Source.lazySource(
                          () ->
                              JournalQueries.get(system)
                                  .<String>eventsBySlices("CatchUp", 0, 1023, last.get())));
            },
            EventEnvelope::offset);
    AtomicInteger attempts = new AtomicInteger();

    projections.start(
        TidemarkProjection.groupedWithin(
                id,
                provider,
                () ->
                    handler(
                        group -> {
                          if (attempts.incrementAndGet() == 1) {
                            throw new IllegalStateException("the database is down");
                          }
                          group.forEach(it -> seen.add(it.event()));
                        }))
            .withRestartBackoff(SOON, SOON, 0));
    eventually().until(() -> attempts.get() > 1);

    eventually()
        .until(
            () -> {
              entity("CatchUp|1").write("live");
              return projections.failures().contains("has started a second query");
            });
    eventually().until(() -> seen.contains("live"));
    assertThat(seen).containsSubsequence("first", "a", "b", "live");
  }

  @Test
  void a_provider_that_runs_its_query_separately_is_refused() {
    entity("Separate|1").write("a");

    startWithProvider(
        ProjectionId.of("Separate", "0"),
        stored -> currentEvents("Separate", Offset.noOffset()).preMaterialize(system).second(),
        EventEnvelope::offset);

    eventually().until(projections::failures, it -> it.contains("runs its query separately"));
    assertThat(seen).isEmpty();
  }

  @Test
  void the_start_of_a_refused_provider_does_not_apply_to_its_corrected_successor() {
    entity("Corrected|1").write("old");
    ProjectionId id = ProjectionId.of("Corrected", "0");
    Offset later = Offset.timestamp(Instant.now().plusSeconds(60));
    startWithProvider(
        id,
        stored -> liveEvents("Corrected", 0, 1023, later).merge(currentEvents("Corrected", later)),
        EventEnvelope::offset);
    eventually().until(projections::failures, it -> it.contains("has started a second query"));
    projections.stopAll();

    start("Corrected", "0", "Corrected");

    eventually().until(() -> seen.contains("old"));
  }

  @Test
  void a_refused_provider_that_has_asked_for_a_later_start_does_not_move_the_stored_offset() {
    ProjectionId id = startAndCatchUp("Jump");
    projections.stopAll();
    entity("Jump|1").write("backlog");
    entity("Jump|2").write("purged");
    Offset end =
        result(currentEvents("Jump", Offset.noOffset()).runWith(Sink.last(), system)).offset();
    startWithProvider(
        id, stored -> liveEvents("Jump", 0, 1023, end), it -> Offset.sequence(it.sequenceNr()));
    projections.awaitManageable(id);

    result(journal.purge("Jump|2"));
    entity("Jump|2").write("last");
    eventually().until(projections::failures, it -> it.contains("another kind of offset"));
    projections.stopAll();

    start("Jump", "0", "Jump");
    eventually().until(() -> seen.containsAll(List.of("backlog", "purged", "last")));
  }

  @Test
  void events_that_a_projection_has_left_out_at_its_first_start_stay_out_with_another_provider() {
    entity("LeftOut|1").write("old");
    ProjectionId id = ProjectionId.of("LeftOut", "0");
    Offset later = Offset.timestamp(Instant.now().plusSeconds(60));
    startWithProvider(id, stored -> liveEvents("LeftOut", 0, 1023, later), EventEnvelope::offset);
    eventually().until(() -> projections.hasStarted(id));
    projections.stopAll();
    entity("LeftOut|1").write("new");

    start("LeftOut", "0", "LeftOut");

    eventually().until(() -> seen.contains("new"));
    assertThat(seen).containsExactly("new");
  }

  @Test
  void a_cleared_instance_starts_where_its_provider_chooses_although_another_one_has_an_offset() {
    String low = twoIdsInSlices("Choice", 0, 511).get(0);
    entity(twoIdsInSlices("Choice", 512, 1023).get(0)).write("high");
    start("Choice", "high", "Choice", 512, 1023);
    entity(low).write("old");
    ProjectionId id = ProjectionId.of("Choice", "low");
    var choice = new AtomicReference<>(Offset.noOffset());
    startWithProvider(
        id,
        stored -> liveEvents("Choice", 0, 511, stored.orElse(choice.get())),
        EventEnvelope::offset);
    eventually().until(() -> seen.containsAll(List.of("high", "old")));
    projections.awaitManageable(id);
    choice.set(Offset.timestamp(Instant.now().plusSeconds(60)));

    result(management.clearOffset(id));

    eventually()
        .until(
            () -> {
              entity(low).write("new");
              return seen.contains("new");
            });
    assertThat(seen).containsOnlyOnce("old");
  }

  @Test
  void a_provider_that_reads_by_persistence_id_is_refused_because_it_would_miss_deleted_events() {
    entity("Single|1").write("a");
    var provider =
        new QueryProvider<>(
            stored ->
                JournalQueries.get(system).eventsByPersistenceId("Single|1", 1, Long.MAX_VALUE),
            akka.persistence.query.EventEnvelope::offset);

    projections.start(
        TidemarkProjection.atLeastOnce(
            ProjectionId.of("Single", "0"), provider, () -> handler(it -> seen.add("a"))));

    eventually().until(projections::failures, it -> it.contains("one query by tag or by slices"));
    assertThat(seen).isEmpty();
  }

  private Source<EventEnvelope<String>, NotUsed> liveEvents(
      String entityType, int minSlice, int maxSlice, Offset offset) {
    return JournalQueries.get(system).eventsBySlices(entityType, minSlice, maxSlice, offset);
  }

  @Test
  void a_provider_that_replaces_the_journals_offsets_is_refused_and_its_rollback_misses_nothing() {
    ProjectionId id = startAndCatchUp("Replaced");
    projections.stopAll();
    entity("Replaced|1").write("purged");

    startWithProvider(
        id,
        stored -> currentEvents("Replaced", stored.orElseThrow()),
        envelope -> Offset.sequence(envelope.sequenceNr()));

    eventually().until(projections::failures, it -> it.contains("another kind of offset"));
    projections.stopAll();
    result(journal.purge("Replaced|1"));
    entity("Replaced|1").write("last");
    start("Replaced", "0", "Replaced");
    eventually().until(() -> seen.contains("last"));
    assertThat(seen).containsExactly("first", "purged", "last");
  }

  // <!-- akka -->
  @Test
  void a_query_that_starts_from_snapshots_is_refused_because_a_purge_would_erase_them() {
    entity("Snapshots|1").write("a");

    startWithProvider(
        ProjectionId.of("Snapshots", "0"),
        stored ->
            JournalQueries.get(system)
                .<String, String>eventsBySlicesStartingFromSnapshots(
                    "Snapshots", 0, 1023, stored.orElse(Offset.noOffset()), state -> state),
        EventEnvelope::offset);

    eventually().until(projections::failures, it -> it.contains("starts from snapshots"));
    assertThat(seen).isEmpty();
  }

  // <!-- /akka -->

  private void startWithProvider(
      ProjectionId id,
      Function<Optional<Offset>, Source<EventEnvelope<String>, NotUsed>> query,
      Function<EventEnvelope<String>, Offset> offsetOf) {
    projections.start(
        TidemarkProjection.atLeastOnce(
            id, new QueryProvider<>(query, offsetOf), () -> handler(it -> seen.add(it.event()))));
  }

  @Test
  void a_time_that_was_set_for_some_slices_skips_nothing_in_slices_that_nobody_has_read() {
    entity(twoIdsInSlices("Unread", 512, 1023).get(0)).write("backlog");
    entity(twoIdsInSlices("Unread", 0, 511).get(0)).write("low");
    ProjectionId id = start("Unread", "0", "Unread", 511);
    eventually().until(() -> seen.contains("low"));
    projections.awaitManageable(id);
    result(management.pause(id));
    result(management.updateOffset(id, Offset.timestamp(Instant.now().plusSeconds(60))));
    projections.stopAll();

    start("Unread", "0", "Unread");
    projections.awaitManageable(id);
    assertThat(result(management.<Offset>getOffset(id))).isEmpty();
    result(management.resume(id));

    eventually().until(() -> seen.contains("backlog"));
  }

  @Test
  void a_projection_by_slices_refuses_an_offset_before_its_first_query_has_started() {
    RunningProjection starting =
        TidemarkProjection.atLeastOnce(
                ProjectionId.of("Preset", "0"),
                EventSourcedProvider.<String>eventsBySlices(system, IDENTIFIER, "Preset", 0, 511),
                () -> {
                  throw new IllegalStateException("the handler cannot start");
                })
            .run(system);

    Future<Done> cleared = ((RunningProjectionManagement<?>) starting).setOffset(Option.empty());

    assertThatThrownBy(() -> result(FutureConverters.asJava(cleared)))
        .hasMessageContaining("has not started to read its slices");
    starting.stop();
  }

  @Test
  void setting_no_offset_starts_at_the_beginning_even_if_the_provider_would_start_now() {
    entity("Beginning|1").write("old");
    ProjectionId id = ProjectionId.of("Beginning", "0");
    Offset now = Offset.timestamp(Instant.now().plusSeconds(60));
    var provider =
        new QueryProvider<EventEnvelope<String>>(
            stored ->
                JournalQueries.get(system).eventsBySlices("Beginning", 0, 1023, stored.orElse(now)),
            EventEnvelope::offset);
    projections.start(
        TidemarkProjection.atLeastOnce(id, provider, () -> handler(it -> seen.add(it.event()))));
    eventually()
        .until(
            () -> {
              entity("Beginning|2").write("new");
              return seen.contains("new");
            });
    projections.awaitManageable(id);

    result(management.updateOffset(id, Offset.noOffset()));

    eventually().until(() -> seen.contains("old"));
  }

  @Test
  void setting_a_time_keeps_the_unread_events_of_entities_that_were_purged_after_that_time() {
    Instant beginning = Instant.now();
    ProjectionId id = startAndCatchUp("Timed");
    result(management.pause(id));
    List<String> purged =
        List.of(twoIdsInSlices("Timed", 0, 511).get(0), twoIdsInSlices("Timed", 512, 1023).get(0));
    for (String persistenceId : purged) {
      entity(persistenceId).write(persistenceId);
      result(journal.purge(persistenceId));
    }

    result(management.updateOffset(id, Offset.timestamp(beginning)));
    result(management.resume(id));

    eventually().until(() -> seen.containsAll(purged));
  }

  @Test
  void setting_an_earlier_offset_keeps_the_unread_events_of_purged_entities() {
    ProjectionId id = startAndCatchUp("Skipping");
    Offset earlier = result(management.<Offset>getOffset(id)).orElseThrow();
    entity("Skipping|1").write("read");
    result(journal.awaitProjection("Skipping|1", id, management::getOffset, AWAIT_TIMEOUT));
    result(management.pause(id));
    entity("Skipping|1").write("unread");
    result(journal.purge("Skipping|1"));

    result(management.updateOffset(id, Offset.noOffset()));
    result(management.updateOffset(id, earlier));
    result(management.resume(id));

    eventually().until(() -> seen.contains("unread"));
  }

  private List<String> twoIdsInSlices(String entityType, int minSlice, int maxSlice) {
    return IntStream.iterate(0, it -> it + 1)
        .mapToObj(it -> entityType + "|" + it)
        .filter(
            it -> {
              int slice = JournalQueries.get(system).sliceForPersistenceId(it);
              return slice >= minSlice && slice <= maxSlice;
            })
        .limit(2)
        .toList();
  }

  /** Unlike Akka's provider, this one reveals its slices only when its query starts. */
  private Projection<EventEnvelope<String>> withOwnProvider(ProjectionId id) {
    var provider =
        new QueryProvider<EventEnvelope<String>>(
            stored ->
                JournalQueries.get(system)
                    .eventsBySlices(id.name(), 0, 1023, stored.orElse(Offset.noOffset())),
            EventEnvelope::offset);
    return TidemarkProjection.atLeastOnce(id, provider, () -> handler(it -> seen.add(it.event())))
        .withSaveOffset(1, SOON);
  }

  @Test
  void a_running_projection_receives_each_event_although_its_entity_is_purged_at_once() {
    startAndCatchUp("Racing");
    List<Notebook> entities =
        IntStream.range(0, 30).mapToObj(it -> entity("Racing|" + it)).toList();

    for (int i = 0; i < entities.size(); i++) {
      entities.get(i).write("closed");
      journal.purge("Racing|" + i);
    }

    eventually().until(() -> seen.size() == 1 + entities.size());
  }

  @Test
  void a_removed_projection_handles_nothing_whether_it_still_runs_or_starts_again() {
    startAndCatchUp("Removed");

    result(TidemarkProjection.remove(system, "Removed"));
    entity("Removed|1").write("after the removal");

    eventually().until(projections::failures, it -> it.contains("(key '0') was retired"));
    start("Removed", "new", "Removed");
    eventually().until(projections::failures, it -> it.contains("(key 'new') was retired"));
    assertThat(seen).containsExactly("first");
  }

  @Test
  void a_second_projection_with_the_same_name_and_slices_is_refused() {
    startAndCatchUp("Shared");

    start("Shared", "other", "Shared");

    eventually().until(projections::failures, it -> it.contains("with the key '0'"));
  }

  @Test
  void a_second_projection_with_the_same_name_and_another_number_of_instances_is_refused() {
    startAndCatchUp("Twice");

    start("Twice", "half", "Twice", 511);

    eventually().until(projections::failures, it -> it.contains("tidemark.resized-projections"));
    assertThat(projections.failures()).contains("(key 'half')").doesNotContain("(key '0')");
  }

  @Test
  void a_second_projection_with_the_same_id_is_refused_and_the_first_receives_every_event() {
    ProjectionId id = startAndCatchUp("Twins");

    projections.start(
        TidemarkProjection.atLeastOnce(
            id,
            EventSourcedProvider.<String>eventsBySlices(system, IDENTIFIER, "Twins", 0, 1023),
            () -> handler(it -> seen.add("twin"))));

    eventually().until(projections::failures, it -> it.contains("is still running"));
    entity("Twins|1").write("a").write("b");
    eventually().until(() -> seen, List.of("first", "a", "b")::equals);
  }

  @Test
  void a_rollback_to_slices_that_have_run_before_needs_no_declaration() {
    ProjectionId id = startAndCatchUp("RolledBack");
    projections.stopAll();
    var query =
        new Query(
            JournalStores.of(system).journal(),
            IndexKey.type(StreamId.Kind.EVENTS, id.name()),
            0,
            511);
    // A release that declared the change has taken the first partition over.
    result(
        ProjectionOffsets.get(system)
            .call(
                store ->
                    store.takeOver(
                        new ProjectionRecordId.Slices(id.name(), query),
                        old ->
                            old.withOwners(
                                List.of(
                                    old.owner().orElseThrow(), new Owner("half", "0-511", ""))))));

    start("RolledBack", "0", "RolledBack");

    entity("RolledBack|1").write("second");
    eventually().until(() -> seen, List.of("first", "second")::equals);
  }

  @Test
  void a_declared_change_of_the_slices_is_refused_while_the_previous_instance_runs() {
    startAndCatchUp("Declared");

    start("Declared", "half", "Declared", 511);

    eventually().until(projections::failures, it -> it.contains("is still running"));
    assertThat(projections.failures()).contains("(key 'half')").doesNotContain("(key '0')");
  }

  @Test
  @SuppressWarnings("unchecked")
  void await_projection_waits_for_a_durable_state_and_rejects_an_unknown_entity() {
    DurableStateUpdateStore<String> states =
        DurableStateStoreRegistry.get(system)
            .getDurableStateStoreFor(DurableStateUpdateStore.class, ReplicatedJournal.STATE_STORE);
    result(states.upsertObject("Profile|1", 1, "address", ""));
    Function<String, CompletionStage<Optional<Offset>>> noOffset =
        id -> CompletableFuture.completedFuture(Optional.empty());

    assertMessageContains(
        failureOf(journal.awaitProjection("Profile|1", "id", noOffset, SOON)), "has not handled");
    assertMessageContains(
        failureOf(journal.awaitProjection("Profile|2", "id", noOffset, SOON)),
        "nothing to wait for");
  }

  @Test
  void callers_that_wait_for_the_same_instance_share_the_reads_of_its_offset() {
    entity("Awaited|1").write("a");
    AtomicInteger reads = new AtomicInteger();
    Function<String, CompletionStage<Optional<Offset>>> readOffset =
        id -> {
          reads.incrementAndGet();
          return CompletableFuture.completedFuture(Optional.empty());
        };
    long startNanos = System.nanoTime();

    IntStream.range(0, 200)
        .mapToObj(
            it -> journal.awaitProjection("Awaited|1", "shared", readOffset, Duration.ofSeconds(1)))
        .toList()
        .forEach(waiting -> assertMessageContains(failureOf(waiting), "has not handled"));

    long intervals = Duration.ofNanos(System.nanoTime() - startNanos).toMillis() / 20;
    assertThat(reads.get()).isBetween(1, (int) intervals + 1);
  }
}
