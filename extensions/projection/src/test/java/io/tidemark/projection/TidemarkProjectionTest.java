package io.tidemark.projection;

import static io.tidemark.entities.JournalQueries.IDENTIFIER;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.projection.RunningProjections.AWAIT_TIMEOUT;
import static io.tidemark.projection.RunningProjections.eventually;
import static io.tidemark.projection.RunningProjections.handler;
import static io.tidemark.projection.RunningProjections.idsInAllPartitions;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.japi.Pair;
import akka.persistence.journal.EventAdapter;
import akka.persistence.journal.EventSeq;
import akka.persistence.journal.Tagged;
import akka.persistence.query.DurableStateChange;
import akka.persistence.query.Offset;
import akka.persistence.query.UpdatedDurableState;
import akka.persistence.query.javadsl.DurableStateStoreQuery;
import akka.persistence.query.typed.EventEnvelope;
import akka.persistence.query.typed.javadsl.DurableStateStoreBySliceQuery;
import akka.persistence.state.DurableStateStoreRegistry;
import akka.persistence.state.javadsl.DurableStateUpdateStore;
import akka.projection.HandlerRecoveryStrategy;
import akka.projection.MergeableOffset;
import akka.projection.Projection;
import akka.projection.ProjectionContext;
import akka.projection.ProjectionId;
import akka.projection.RunningProjection;
import akka.projection.StatusObserver;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.AtLeastOnceProjection;
import akka.projection.javadsl.Handler;
import akka.projection.javadsl.ProjectionManagement;
import akka.projection.javadsl.SourceProvider;
import akka.stream.RestartSettings;
import akka.stream.javadsl.FlowWithContext;
import akka.stream.javadsl.RestartSource;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TopicPartition;
import io.tidemark.entities.JournalOffset;
import io.tidemark.entities.JournalQueries;
import io.tidemark.entities.Notebook;
import io.tidemark.entities.ReplicatedJournal;
import io.tidemark.entities.SharedNode;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.FutureConverters;

class TidemarkProjectionTest {
  @RegisterExtension
  private static final TidemarkTestKit TIDEMARK =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              include required(classpath("tidemark-journal.conf"))
              tidemark.resized-projections = [
                Resized, Rolling, Deposedold, Deposedsame, Merged, Grown, Cleared
              ]
              tidemark.entities.journal {
                event-adapters.dropping = "io.tidemark.projection.TidemarkProjectionTest$Dropping"
                event-adapter-bindings."java.lang.Long" = dropping
              }
              # Akka repeats a request after this time, which would rewind twice on a busy host.
              akka.projection.management { ask-timeout = 60 s, operation-timeout = 60 s }
              """);

  private static final Duration SOON = Duration.ofMillis(20);
  private static final Duration NEVER = Duration.ofHours(1);

  private final ActorSystem<Void> system = TIDEMARK.node(1);
  private final RunningProjections projections = new RunningProjections(system);
  private final ProjectionManagement management = ProjectionManagement.get(system);
  private final Map<String, Notebook> entities = new ConcurrentHashMap<>();
  private final List<String> seen = new CopyOnWriteArrayList<>();

  /** Makes every query leave out the events of the class Long. */
  public static final class Dropping implements EventAdapter {
    @Override
    public String manifest(Object event) {
      return "";
    }

    @Override
    public Object toJournal(Object event) {
      return event;
    }

    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      return EventSeq.empty();
    }
  }

  @AfterEach
  void stopProjections() {
    projections.stopAll();
  }

  private Notebook entity(String persistenceId) {
    return entities.computeIfAbsent(persistenceId, id -> Notebook.of(system, id, "", ""));
  }

  private void writeToAll(List<String> ids, String event) {
    ids.stream().map(id -> entity(id).writeAsync(event)).toList().forEach(SharedNode::result);
  }

  private SourceProvider<Offset, EventEnvelope<String>> slices(String type, int min, int max) {
    return EventSourcedProvider.eventsBySlices(system, IDENTIFIER, type, min, max);
  }

  private AtLeastOnceProjection<Offset, EventEnvelope<String>> projection(
      ProjectionId id,
      SourceProvider<Offset, EventEnvelope<String>> provider,
      Handler<EventEnvelope<String>> handler) {
    return TidemarkProjection.atLeastOnce(id, provider, () -> handler)
        .withSaveOffset(100, SOON)
        .withRestartBackoff(SOON, SOON.multipliedBy(10), 1.0);
  }

  /** The keys are the instances' indexes, so a key gets another range when their number changes. */
  private void startInstances(String type, int count, Handler<EventEnvelope<String>> handler) {
    startInstances(projections, type, count, handler);
  }

  private void startInstances(
      RunningProjections release, String type, int count, Handler<EventEnvelope<String>> handler) {
    List<Pair<Integer, Integer>> ranges =
        EventSourcedProvider.sliceRanges(system, IDENTIFIER, count);
    for (int i = 0; i < count; i++) {
      var provider = slices(type, ranges.get(i).first(), ranges.get(i).second());
      release.start(projection(ProjectionId.of(type, "" + i), provider, handler));
    }
  }

  private Handler<EventEnvelope<String>> recording() {
    return handler(envelope -> seen.add(envelope.event()));
  }

  /** The stop completes the events in progress, so an event that was repeated would be noticed. */
  private void assertSeenOnceStopped(List<String> expected) {
    eventually().until(() -> seen.size() >= expected.size());
    projections.stopAll();
    assertEquals(expected, seen);
    seen.clear();
  }

  private Projection<?> javaProjection(String factory, String tag) {
    ProjectionId id = ProjectionId.of(tag, tag);
    var provider = EventSourcedProvider.<String>eventsByTag(system, IDENTIFIER, tag);
    return switch (factory) {
      case "atLeastOnce" ->
          TidemarkProjection.atLeastOnce(id, provider, () -> handler(it -> seen.add(it.event())));
      case "atMostOnce" ->
          TidemarkProjection.atMostOnce(id, provider, () -> handler(it -> seen.add(it.event())));
      case "groupedWithin" ->
          TidemarkProjection.groupedWithin(
                  id, provider, () -> handler(all -> all.forEach(it -> seen.add(it.event()))))
              .withGroup(2, NEVER);
      default -> TidemarkProjection.atLeastOnceFlow(id, provider, recordingFlow());
    };
  }

  private Projection<?> scalaProjection(String factory, String tag) {
    ProjectionId id = ProjectionId.of(tag, tag);
    var provider =
        akka.projection.eventsourced.scaladsl.EventSourcedProvider.<String>eventsByTag(
            system, IDENTIFIER, tag);
    return switch (factory) {
      case "atLeastOnce" ->
          io.tidemark.projection.scaladsl.TidemarkProjection.atLeastOnce(
              id, provider, () -> scalaHandler(it -> seen.add(it.event())));
      case "atMostOnce" ->
          io.tidemark.projection.scaladsl.TidemarkProjection.atMostOnce(
              id, provider, () -> scalaHandler(it -> seen.add(it.event())));
      case "groupedWithin" ->
          io.tidemark.projection.scaladsl.TidemarkProjection.groupedWithin(
              id,
              provider,
              () ->
                  scalaHandler(
                      all ->
                          seen.addAll(
                              CollectionConverters.asJava(all).stream()
                                  .map(it -> it.event())
                                  .toList())));
      default ->
          io.tidemark.projection.scaladsl.TidemarkProjection.atLeastOnceFlow(
              id, provider, recordingFlow().asScala());
    };
  }

  private static <E> akka.projection.scaladsl.Handler<E> scalaHandler(Function<E, ?> action) {
    return akka.projection.scaladsl.Handler.apply(
        envelope -> {
          action.apply(envelope);
          return Future.successful(Done.done());
        });
  }

  private FlowWithContext<
          akka.projection.eventsourced.EventEnvelope<String>,
          ProjectionContext,
          Done,
          ProjectionContext,
          NotUsed>
      recordingFlow() {
    return FlowWithContext
        .<akka.projection.eventsourced.EventEnvelope<String>, ProjectionContext>create()
        .map(
            envelope -> {
              seen.add(envelope.event());
              return Done.done();
            });
  }

  @ParameterizedTest
  @CsvSource({
    "java, atLeastOnce", "java, groupedWithin", "java, atLeastOnceFlow", "java, atMostOnce",
    "scala, atLeastOnce", "scala, groupedWithin", "scala, atLeastOnceFlow", "scala, atMostOnce"
  })
  void a_projection_by_tag_continues_after_its_stored_offset(String language, String factory) {
    String tag = language + factory;
    for (List<String> events : List.of(List.of("a", "b"), List.of("c", "d"))) {
      events.forEach(event -> entity(tag + "|1").write(new Tagged(event, Set.of(tag)), "untagged"));

      projections.start(
          language.equals("java") ? javaProjection(factory, tag) : scalaProjection(factory, tag));

      assertSeenOnceStopped(events);
    }
  }

  @Test
  void the_number_of_instances_by_slices_changes_without_a_repeated_or_skipped_event() {
    List<String> ids = idsInAllPartitions("Resized");
    for (int instances : List.of(2, 16, 1)) {
      writeToAll(ids, "with " + instances);

      startInstances("Resized", instances, recording());

      assertSeenOnceStopped(Collections.nCopies(ids.size(), "with " + instances));
    }
  }

  @Test
  @Tag("long")
  void no_event_is_skipped_while_old_and_new_instances_overlap_in_a_rolling_deployment() {
    List<String> ids = idsInAllPartitions("Rolling");
    Set<String> handled = ConcurrentHashMap.newKeySet();
    Handler<EventEnvelope<String>> handler =
        handler(envelope -> handled.add(envelope.persistenceId() + envelope.event()));
    writeToAll(ids, "before");
    RunningProjections oldRelease = new RunningProjections(system);
    startInstances(oldRelease, "Rolling", 2, handler);
    eventually().until(() -> handled.size() == ids.size());
    ids.forEach(projections::awaitCaughtUp);
    handled.clear();

    startInstances("Rolling", 4, handler);
    for (int round = 0; round < 5; round++) {
      writeToAll(ids, "round " + round);
      if (round == 2) {
        oldRelease.stopAll();
      }
    }

    ids.forEach(projections::awaitCaughtUp);
    assertThat(handled).hasSize(5 * ids.size()).noneMatch(it -> it.endsWith("before"));
  }

  @Test
  @Tag("long")
  void sixteen_instances_run_their_handlers_at_the_same_time() {
    List<String> ids = idsInAllPartitions("Parallel");
    writeToAll(ids, "a");
    AtomicInteger running = new AtomicInteger();
    CompletableFuture<Done> allAreRunning = new CompletableFuture<>();

    startInstances(
        "Parallel",
        16,
        Handler.fromFunction(
            envelope -> {
              if (running.incrementAndGet() == 16) {
                allAreRunning.complete(Done.done());
              }
              return allAreRunning;
            }));

    result(allAreRunning);
    ids.forEach(projections::awaitCaughtUp);
    assertEquals(16, running.get());
  }

  @ParameterizedTest
  @CsvSource({"old, new", "same, same"})
  void a_projection_instance_cannot_save_its_offset_after_another_instance_has_taken_over(
      String oldKey, String newKey) {
    String type = "Deposed" + oldKey;
    entity(type + "|1").write("a");
    List<CompletableFuture<Done>> calls = new CopyOnWriteArrayList<>();
    Handler<EventEnvelope<String>> waiting =
        Handler.fromFunction(
            envelope -> {
              CompletableFuture<Done> call = new CompletableFuture<>();
              calls.add(call);
              return call;
            });
    RunningProjection old =
        projection(ProjectionId.of(type, oldKey), slices(type, 0, 1023), waiting).run(system);
    eventually().until(() -> calls.size() == 1);
    CompletionStage<Done> stopped = FutureConverters.asJava(old.stop());
    projections.start(projection(ProjectionId.of(type, newKey), halfWith(type + "|1"), waiting));
    eventually().until(() -> calls.size() == 2);

    calls.get(0).complete(Done.done());

    assertThat(SharedNode.failureOf(stopped))
        .hasMessageContaining("another instance has taken it over");
    assertEquals(List.of(type), projections.laggingProjections(type + "|1"));
    assertThat(projections.failures()).doesNotContain(type);
    calls.get(1).complete(Done.done());
    projections.awaitCaughtUp(type + "|1");
  }

  /** Returns a provider for the half of the slices that contains the entity. */
  private SourceProvider<Offset, EventEnvelope<String>> halfWith(String persistenceId) {
    StreamId entity = StreamId.Kind.EVENTS.of(persistenceId);
    int minSlice = entity.slice() < 512 ? 0 : 512;
    return slices(entity.entityType(), minSlice, minSlice + 511);
  }

  @Test
  void a_paused_projection_stays_paused_after_a_restart() {
    ProjectionId id = ProjectionId.of("Paused", "0");
    startInstances("Paused", 1, recording());
    projections.awaitManageable(id);
    result(management.pause(id));
    projections.stopAll();
    entity("Paused|1").write("a");

    startInstances("Paused", 1, recording());

    projections.awaitManageable(id);
    assertTrue(result(management.isPaused(id)));
    assertEquals(Optional.empty(), result(management.getOffset(id)));
    assertEquals(List.of(), seen);
    result(management.resume(id));
    assertFalse(result(management.isPaused(id)));
    assertSeenOnceStopped(List.of("a"));
  }

  @ParameterizedTest
  @CsvSource({"BySlices", "ByTag"})
  void
      a_projection_reprocesses_events_after_a_rewind_to_an_offset_or_a_timestamp_or_a_cleared_offset(
          String name) {
    ProjectionId id = ProjectionId.of(name, "0");
    if (name.equals("BySlices")) {
      startInstances(name, 1, recording());
    } else {
      projections.start(
          TidemarkProjection.atLeastOnce(
                  id,
                  EventSourcedProvider.<String>eventsByTag(system, IDENTIFIER, name),
                  () -> handler(it -> seen.add(it.event())))
              .withSaveOffset(1, SOON));
    }
    projections.awaitManageable(id);
    Notebook entity = entity(name + "|1").write(new Tagged("a", Set.of(name)));
    result(
        ReplicatedJournal.get(system)
            .awaitProjection(name + "|1", id, management::getOffset, AWAIT_TIMEOUT));
    JournalOffset afterFirst = result(management.<JournalOffset>getOffset(id)).orElseThrow();
    entity.write(new Tagged("b", Set.of(name)));
    Instant beforeThird = nextMillisecond();
    entity.write(new Tagged("c", Set.of(name)));
    eventually().until(() -> seen.size() == 3);

    result(management.updateOffset(id, afterFirst));
    eventually().until(() -> seen.size() >= 5);
    result(management.updateOffset(id, Offset.timestamp(beforeThird)));
    eventually().until(() -> seen.size() >= 6);
    result(management.clearOffset(id));

    assertSeenOnceStopped(List.of("a", "b", "c", "b", "c", "c", "a", "b", "c"));
  }

  @Test
  void an_instance_that_is_starting_does_not_restore_an_offset_that_an_operator_clears() {
    entity("Cleared|1").write("a");
    startInstances("Cleared", 1, recording());
    assertSeenOnceStopped(List.of("a"));
    ProjectionId overlapping = ProjectionId.of("Cleared", "overlapping");
    projections.start(projection(overlapping, halfWith("Cleared|1"), recording()));
    eventually().until(() -> projections.hasStarted(overlapping));
    projections.awaitManageable(overlapping);
    result(management.pause(overlapping));
    CompletableFuture<Done> hasReadOffset = new CompletableFuture<>();
    CompletableFuture<Done> mayStart = new CompletableFuture<>();
    startInstances(
        "Cleared",
        1,
        new Handler<>() {
          @Override
          public CompletionStage<Done> start() {
            hasReadOffset.complete(Done.done());
            return mayStart;
          }

          @Override
          public CompletionStage<Done> process(EventEnvelope<String> envelope) {
            seen.add(envelope.event());
            return mayStart;
          }
        });
    result(hasReadOffset);

    result(management.clearOffset(overlapping));
    mayStart.complete(Done.done());

    entity("Cleared|1").write("b");
    eventually().until(() -> seen.contains("b"));
    assertEquals(List.of("a", "b"), seen);
  }

  private static Instant nextMillisecond() {
    long next = System.currentTimeMillis() + 1;
    eventually().until(() -> System.currentTimeMillis() >= next);
    return Instant.ofEpochMilli(next);
  }

  @Test
  void a_timestamp_offset_set_for_one_slice_range_still_applies_after_the_ranges_are_merged() {
    List<String> ids = idsInAllPartitions("Merged");
    writeToAll(ids, "old");
    Instant between = nextMillisecond();
    writeToAll(ids, "new");
    startInstances("Merged", 2, recording());
    eventually().until(() -> seen.size() == 32);
    ProjectionId second = ProjectionId.of("Merged", "1");
    projections.awaitManageable(second);
    result(management.pause(second));
    result(management.updateOffset(second, Offset.timestamp(between)));
    projections.stopAll();
    seen.clear();

    startInstances("Merged", 1, recording());

    assertSeenOnceStopped(Collections.nCopies(8, "new"));
  }

  @Test
  void
      a_provider_that_starts_from_now_keeps_its_start_time_across_a_restart_before_the_first_event() {
    entity("Now|1").write("old");
    nextMillisecond();
    SourceProvider<Offset, EventEnvelope<String>> fromNow =
        new QueryProvider<>(
            stored ->
                JournalQueries.get(system)
                    .eventsBySlices("Now", 0, 1023, stored.orElse(Offset.timestamp(Instant.now()))),
            EventEnvelope::offset);
    ProjectionId id = ProjectionId.of("Now", "0");
    projections.start(projection(id, fromNow, recording()));
    eventually().until(() -> projections.hasStarted(id));
    projections.stopAll();
    entity("Now|1").write("while stopped");
    nextMillisecond();

    projections.start(projection(id, fromNow, recording()));

    assertSeenOnceStopped(List.of("while stopped"));
  }

  @Test
  void a_provider_that_restarts_its_query_at_a_later_time_skips_no_event() {
    RestartSettings backoff = RestartSettings.create(SOON, SOON, 0);
    AtomicInteger queries = new AtomicInteger();
    SourceProvider<Offset, EventEnvelope<String>> restarting =
        new QueryProvider<>(
            stored ->
                RestartSource.onFailuresWithBackoff(
                    backoff,
                    () -> {
                      Offset start = stored.orElse(Offset.timestamp(Instant.now()));
                      boolean fails = queries.incrementAndGet() == 1;
                      return JournalQueries.get(system)
                          .<String>eventsBySlices("Restarting", 0, 1023, start)
                          .map(
                              envelope -> {
                                if (fails) {
                                  nextMillisecond();
                                  throw new IllegalStateException("planted");
                                }
                                return envelope;
                              });
                    }),
            EventEnvelope::offset);
    ProjectionId id = ProjectionId.of("Restarting", "0");
    projections.start(projection(id, restarting, recording()));
    eventually().until(() -> projections.hasStarted(id));

    entity("Restarting|1").write("a");
    eventually().until(() -> queries.get() == 2);
    nextMillisecond();
    entity("Restarting|1").write("b");

    assertSeenOnceStopped(List.of("a", "b"));
  }

  @Test
  void a_custom_provider_receives_its_stored_offset_even_after_its_slice_range_has_grown() {
    List<String> ids = idsInAllPartitions("Grown");
    writeToAll(ids, "a");
    List<Boolean> hadOffset = new CopyOnWriteArrayList<>();
    for (int maxSlice : List.of(511, 1023)) {
      SourceProvider<Offset, EventEnvelope<String>> provider =
          new QueryProvider<>(
              stored -> {
                hadOffset.add(stored.isPresent());
                return JournalQueries.get(system)
                    .eventsBySlices("Grown", 0, maxSlice, stored.orElse(Offset.noOffset()));
              },
              EventEnvelope::offset);
      projections.start(projection(ProjectionId.of("Grown", "0"), provider, recording()));
      assertSeenOnceStopped(Collections.nCopies(8, "a"));
    }

    assertEquals(List.of(false, true), hadOffset);
  }

  @Test
  @Tag("long")
  void a_stopped_projection_that_began_with_a_finite_query_receives_purged_events() {
    ProjectionId id = ProjectionId.of("Backfilled", "0");
    SourceProvider<Offset, EventEnvelope<String>> current =
        new QueryProvider<>(
            stored ->
                JournalQueries.get(system)
                    .currentEventsBySlices("Backfilled", 0, 1023, stored.orElse(Offset.noOffset())),
            EventEnvelope::offset);
    for (var provider : List.of(current, slices("Backfilled", 0, 1023))) {
      entity("Backfilled|1").write("a");
      projections.start(projection(id, provider, recording()));
      assertSeenOnceStopped(List.of("a"));
    }

    entity("Backfilled|1").write("closed");

    assertEquals(List.of("Backfilled"), projections.laggingProjections("Backfilled|1"));
    result(ReplicatedJournal.get(system).purge("Backfilled|1"));
    projections.start(projection(id, slices("Backfilled", 0, 1023), recording()));
    assertSeenOnceStopped(List.of("closed"));
  }

  @Test
  void the_status_names_the_event_at_which_a_flow_or_a_grouped_handler_fails() {
    entity("Located|1").write("good", "bad");
    Consumer<EventEnvelope<String>> check = it -> recordUnlessBad(it.event());

    projections.start(
        TidemarkProjection.atLeastOnceFlow(
                ProjectionId.of("LocatedFlow", "0"),
                slices("Located", 0, 1023),
                FlowWithContext.<EventEnvelope<String>, ProjectionContext>create()
                    .map(
                        envelope -> {
                          check.accept(envelope);
                          return Done.done();
                        }))
            .withRestartBackoff(NEVER, NEVER, 0));
    projections.start(
        TidemarkProjection.groupedWithin(
                ProjectionId.of("LocatedGroup", "0"),
                slices("Located", 0, 1023),
                () -> handler(group -> group.forEach(check)))
            .withGroup(2, NEVER)
            .withRestartBackoff(NEVER, NEVER, 0));

    eventually()
        .untilAsserted(
            () ->
                assertThat(projections.failures())
                    .contains(
                        "the flow fails at or after event 2 of Located|1",
                        "the group that begins with event 1 of Located|1"));
  }

  @Test
  void the_status_names_a_failing_event_and_an_operator_can_skip_it_during_the_backoff() {
    entity("Failing|1").write("bad").write("good");
    ProjectionId id = ProjectionId.of("Failing", "0");
    Observer observer = new Observer();
    projections.start(
        projection(id, slices("Failing", 0, 1023), failingAtBad())
            .withRestartBackoff(NEVER, NEVER, 0)
            .withStatusObserver(observer));
    result(observer.failure);
    assertThat(projections.failures())
        .contains("Projection 'Failing' (key '0')", "event 1 of Failing|1", "planted");

    projections.awaitManageable(id);
    result(management.updateOffset(id, result(observer.failingEvent).offset()));

    projections.awaitCaughtUp("Failing|1");
    assertEquals(List.of("good"), seen);
    assertThat(projections.failures()).doesNotContain("Failing");
  }

  @Test
  void the_recovery_strategy_skips_a_failing_event_and_the_next_success_clears_the_status() {
    entity("Skipping|1").write("bad").write("good");

    projections.start(
        projection(ProjectionId.of("Skipping", "0"), slices("Skipping", 0, 1023), failingAtBad())
            .withRecoveryStrategy(HandlerRecoveryStrategy.retryAndSkip(1, SOON)));

    eventually().until(() -> seen.equals(List.of("good")));
    projections.awaitCaughtUp("Skipping|1");
    assertThat(projections.failures()).doesNotContain("Skipping");
  }

  private Handler<EventEnvelope<String>> failingAtBad() {
    return handler(envelope -> recordUnlessBad(envelope.event()));
  }

  private void recordUnlessBad(String event) {
    if (event.equals("bad")) {
      throw new IllegalStateException("planted");
    }
    seen.add(event);
  }

  @Test
  void an_at_most_once_projection_does_not_repeat_the_event_at_which_it_failed() {
    entity("Once|1").write("bad", "good");

    projections.start(
        TidemarkProjection.atMostOnce(
                ProjectionId.of("Once", "0"), slices("Once", 0, 1023), this::failingAtBad)
            .withRecoveryStrategy(HandlerRecoveryStrategy.fail())
            .withRestartBackoff(SOON, SOON, 0));

    assertSeenOnceStopped(List.of("good"));
  }

  @Test
  void a_projection_catches_up_although_an_adapter_drops_the_last_event() {
    entity("Dropped|1").write("a").write(1L);
    startInstances("Dropped", 1, recording());
    eventually().until(() -> seen.size() == 1);
    projections.awaitCaughtUp("Dropped|1");

    entity("Dropped|1").write(2L);

    projections.awaitCaughtUp("Dropped|1");
  }

  @Test
  void a_slice_range_that_splits_a_journal_partition_is_rejected() {
    projections.start(
        projection(ProjectionId.of("Split", "0"), slices("Split", 0, 31), recording()));

    eventually().until(projections::failures, it -> it.contains("cannot read the slices 0 to 31"));
  }

  @Test
  void a_projection_rejects_a_change_of_its_entity_type() {
    ProjectionId id = ProjectionId.of("Retyped", "0");
    entity("Right|1").write("right");
    entity("Wrong|1").write("wrong");
    projections.start(projection(id, slices("Wrong", 0, 1023), recording()));
    assertSeenOnceStopped(List.of("wrong"));

    projections.start(projection(id, slices("Right", 0, 1023), recording()));
    eventually().until(projections::failures, it -> it.contains("the events of the type 'Wrong'"));
    assertThat(seen).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"StateBySlices", "StateByTag"})
  @SuppressWarnings("unchecked")
  void a_projection_of_durable_state_continues_after_its_stored_offset(String name) {
    DurableStateUpdateStore<String> states =
        DurableStateStoreRegistry.get(system)
            .getDurableStateStoreFor(DurableStateUpdateStore.class, ReplicatedJournal.STATE_STORE);
    Function<Offset, Source<DurableStateChange<String>, NotUsed>> changes =
        name.equals("StateByTag")
            ? from -> ((DurableStateStoreQuery<String>) states).changes(name, from)
            : from ->
                ((DurableStateStoreBySliceQuery<String>) states)
                    .changesBySlices(name, 0, 1023, from);
    SourceProvider<Offset, DurableStateChange<String>> provider =
        new QueryProvider<>(
            stored -> changes.apply(stored.orElse(Offset.noOffset())), DurableStateChange::offset);
    for (String id : List.of("first", "second")) {
      result(states.upsertObject(name + "|" + id, 1, id, name));

      projections.start(
          TidemarkProjection.atLeastOnce(
              ProjectionId.of(name, "0"),
              provider,
              () -> handler(it -> seen.add(((UpdatedDurableState<String>) it).value()))));

      assertSeenOnceStopped(List.of(id));
      assertEquals(List.of(), projections.laggingProjections(name + "|" + id));
    }
  }

  @Test
  void a_projection_of_a_topic_continues_after_its_stored_offset_in_java_and_in_scala() {
    TIDEMARK.createTopic("payments", 1);
    TopicPartition partition = new TopicPartition("payments", 0);
    ProjectionId id = ProjectionId.of("payments", partition.toString());
    var provider =
        TidemarkSourceProvider.create(
            ConsumerSettings.create(
                TIDEMARK.client(), Deserializer.string(), Deserializer.string()),
            partition);
    Producer<String, String> producer =
        Producer.create(
            ProducerSettings.create(TIDEMARK.client(), Serializer.string(), Serializer.string()));
    result(producer.send(new ProducerRecord<>("payments", "a")));
    projections.start(
        TidemarkProjection.atLeastOnce(id, provider, () -> handler(it -> seen.add(it.value()))));
    assertSeenOnceStopped(List.of("a"));
    result(producer.send(new ProducerRecord<>("payments", "b")));

    projections.start(
        io.tidemark.projection.scaladsl.TidemarkProjection
            .<MergeableOffset<String>, ConsumerRecord<String, String>>atLeastOnce(
                id, provider, () -> scalaHandler(it -> seen.add(it.value()))));
    eventually().until(() -> seen.size() == 1);
    projections.awaitManageable(id);
    result(management.updateOffset(id, TidemarkSourceProvider.offset(partition, 0, -1)));

    assertSeenOnceStopped(List.of("b", "b"));
  }

  @Test
  void a_mergeable_offset_keeps_the_entries_of_other_partitions() {
    ProjectionId id = ProjectionId.of("mergeable", "0");
    TIDEMARK.createTopic("mergeable", 1);
    var provider =
        TidemarkSourceProvider.create(
            ConsumerSettings.create(
                TIDEMARK.client(), Deserializer.string(), Deserializer.string()),
            new TopicPartition("mergeable", 0));
    projections.start(TidemarkProjection.atLeastOnce(id, provider, () -> handler(record -> {})));
    projections.awaitManageable(id);

    for (int partition : List.of(1, 2)) {
      var other = new TopicPartition("mergeable", partition);
      result(management.updateOffset(id, TidemarkSourceProvider.offset(other, 10 * partition, -1)));
    }

    var stored = result(management.<MergeableOffset<String>>getOffset(id)).orElseThrow();
    assertEquals(
        Map.of("mergeable-1", "10", "mergeable-2", "20"),
        CollectionConverters.asJava(stored.entries()));
  }

  private static final class Observer extends StatusObserver<EventEnvelope<String>> {
    final CompletableFuture<Throwable> failure = new CompletableFuture<>();
    final CompletableFuture<EventEnvelope<String>> failingEvent = new CompletableFuture<>();

    @Override
    public void failed(ProjectionId id, Throwable cause) {
      failure.complete(cause);
    }

    @Override
    public void error(
        ProjectionId id,
        EventEnvelope<String> envelope,
        Throwable cause,
        HandlerRecoveryStrategy strategy) {
      failingEvent.complete(envelope);
    }

    @Override
    public void started(ProjectionId id) {}

    @Override
    public void stopped(ProjectionId id) {}

    @Override
    public void beforeProcess(ProjectionId id, EventEnvelope<String> envelope) {}

    @Override
    public void afterProcess(ProjectionId id, EventEnvelope<String> envelope) {}

    @Override
    public void offsetProgress(ProjectionId id, EventEnvelope<String> envelope) {}
  }
}
