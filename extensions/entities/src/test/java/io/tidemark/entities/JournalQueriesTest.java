package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.all;
import static io.tidemark.entities.SharedNode.assertMessageContains;
import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.NotUsed;
import akka.actor.typed.Props;
import akka.persistence.Persistence;
import akka.persistence.journal.Tagged;
import akka.persistence.query.EventEnvelope;
import akka.persistence.query.Offset;
import akka.persistence.query.PersistenceQuery;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.eventsourced.javadsl.EventSourcedProvider;
import akka.projection.javadsl.SourceProvider;
import akka.projection.jdbc.JdbcSession;
import akka.projection.jdbc.javadsl.JdbcHandler;
import akka.projection.jdbc.javadsl.JdbcProjection;
import akka.serialization.SerializationExtension;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.JournalRecord.SnapshotRange;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.LogPosition;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.jdk.javaapi.FutureConverters;

@ExtendWith(SharedNode.class)
class JournalQueriesTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  private final JournalQueries queries = JournalQueries.get(system);

  private static Tagged tagged(String event, String tag) {
    return new Tagged(event, Set.of(tag));
  }

  private static List<Object> events(Source<EventEnvelope, NotUsed> source) {
    return all(source.map(EventEnvelope::event));
  }

  @Test
  void queries_by_persistence_id_respect_sequence_number_bounds_and_apply_event_adapters() {
    Notebook notebook = Notebook.of("ById|1").write("a", "b").write(7L);
    var live = queries.eventsByPersistenceId("ById|1", 2, 5).runWith(Sink.seq(), system);
    notebook.write("d").write("e", "f");

    assertEquals(
        List.of("b", "v2:7a", "v2:7b", "d"),
        events(queries.currentEventsByPersistenceId("ById|1", 2, 4)));
    assertEquals(
        List.of(2L, 3L, 3L, 4L, 5L), result(live).stream().map(EventEnvelope::sequenceNr).toList());
    assertEquals("d", result(queries.loadEnvelope("ById|1", 4)).event());
    assertTrue(result(queries.timestampOf("ById|1", 4)).isPresent());
    assertEquals(Optional.empty(), result(queries.timestampOf("ById|1", 7)));
    assertMessageContains(failureOf(queries.loadEnvelope("ById|1", 7)), "ById|1 has no event 7");
  }

  /** Checks scenario j09. */
  @Test
  void a_query_by_tag_resumes_from_any_offset_even_inside_an_atomic_write() {
    Notebook.of("Tag|1").write(tagged("a", "j09"), "b", tagged("c", "j09"), tagged("d", "j09"));
    Notebook.of("Tag|x2").write(tagged("e", "j09"), tagged("f", "other"));

    List<EventEnvelope> found = all(queries.currentEventsByTag("j09", Offset.noOffset()));

    List<Object> left = new ArrayList<>(found.stream().map(EventEnvelope::event).toList());
    assertEquals(List.of("a", "c", "d"), left.stream().filter(it -> !it.equals("e")).toList());
    assertEquals(4, left.size());
    for (EventEnvelope it : found) {
      left.remove(it.event());
      var serialization = SerializationExtension.get(SharedNode.system);
      byte[] bytes = serialization.serialize(it.offset()).get();
      int serializerId = serialization.findSerializerFor(it.offset()).identifier();
      Offset stored = (Offset) serialization.deserialize(bytes, serializerId, "1").get();
      assertEquals(
          left.stream().map(Object::toString).sorted().toList(),
          events(queries.currentEventsByTag("j09", stored)).stream()
              .map(Object::toString)
              .sorted()
              .toList());
    }
  }

  @Test
  void an_error_in_an_event_adapter_fails_the_query_and_names_the_entity() {
    Notebook.of("Unlinked|1").write(Notebook.Twice.UNREADABLE);
    var query = JournalQueries.get(system).currentEventsByPersistenceId("Unlinked|1", 0, 1);

    assertMessageContains(failureOf(query.run(system)), "Unlinked|1", "Removed");
  }

  @Test
  void
      slice_ranges_emit_each_event_once_and_queries_reject_an_offset_of_a_narrower_range_or_another_type() {
    List<String> ids =
        IntStream.range(0, 12).mapToObj(it -> "Sliced|" + it * 7919).sorted().toList();
    ids.forEach(it -> Notebook.of(it).write("a"));

    var found =
        all(
            Source.from(queries.sliceRanges(32))
                .flatMapConcat(
                    it ->
                        queries.currentEventsBySlices(
                            "Sliced", it.first(), it.second(), Offset.noOffset())));

    assertEquals(ids, found.stream().map(it -> it.persistenceId()).sorted().toList());
    Offset narrow = found.get(0).offset();
    assertThrows(
        IllegalArgumentException.class, () -> queries.eventsBySlices("Sliced", 0, 1023, narrow));
    assertThrows(
        IllegalArgumentException.class, () -> queries.eventsByTag("a", Offset.sequence(1)));
  }

  @Test
  void a_stored_offset_is_rejected_for_a_wider_slice_range_even_within_the_same_partition() {
    byte[] bytes = JournalOffset.startOf(Offset.noOffset(), JournalTopic.DEFAULT, 16, 31).toBytes();
    Offset stored = JournalOffset.fromBytes(ByteBuffer.wrap(bytes));

    assertEquals(List.of(), all(queries.currentEventsBySlices("None", 16, 31, stored)));
    assertThrows(
        IllegalArgumentException.class, () -> queries.eventsBySlices("None", 15, 31, stored));
    assertThrows(
        IllegalArgumentException.class, () -> queries.eventsBySlices("None", 16, 32, stored));
  }

  @Test
  void persistence_id_queries_emit_each_entity_once_and_omit_purged_entities() {
    Notebook.of("Listed|1").write("a").write("b").deleteEventsTo(2);
    Notebook.of("Listed|2").write("a");
    result(ReplicatedJournal.get(system).purge("Listed|2"));
    var live = queries.persistenceIds().filter("Listed|3"::equals).runWith(Sink.head(), system);

    assertEquals(
        List.of("Listed|1"),
        all(queries.currentPersistenceIds().filter(it -> it.startsWith("Listed"))));
    Notebook.of("Listed|3").write("a");
    assertEquals("Listed|3", result(live));
  }

  private record Session(Connection connection) implements JdbcSession {
    static Session open() {
      try {
        Connection opened = DriverManager.getConnection("jdbc:h2:mem:journal;DB_CLOSE_DELAY=-1");
        opened.setAutoCommit(false);
        return new Session(opened);
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }

    @Override
    public <R> R withConnection(akka.japi.function.Function<Connection, R> work) throws Exception {
      return work.apply(connection);
    }

    @Override
    public void commit() throws SQLException {
      connection.commit();
    }

    @Override
    public void rollback() throws SQLException {
      connection.rollback();
    }

    @Override
    public void close() throws SQLException {
      connection.close();
    }
  }

  /** Notes each event, but fails at the first "b". */
  private static final class Seen {
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final AtomicBoolean hasFailed = new AtomicBoolean();

    void add(String event) {
      if (event.equals("b") && hasFailed.compareAndSet(false, true)) {
        throw new IllegalStateException("planted");
      }
      events.add(event);
    }
  }

  @Test
  @Tag("long")
  void a_failed_jdbc_projection_resumes_at_its_stored_offset() {
    result(JdbcProjection.createTablesIfNotExists(Session::open, system));
    SourceProvider<Offset, akka.persistence.query.typed.EventEnvelope<String>> provider =
        EventSourcedProvider.eventsBySlices(system, JournalQueries.IDENTIFIER, "Jdbc", 0, 1023);
    ProjectionId id = ProjectionId.of("jdbc", "0");
    Seen seen = new Seen();
    var projection =
        JdbcProjection.exactlyOnce(
            id,
            provider,
            Session::open,
            () ->
                JdbcHandler.fromFunction(
                    (session, it) -> {
                      seen.add(it.event());
                    }),
            system);
    var running =
        system.systemActorOf(ProjectionBehavior.create(projection), "jdbc", Props.empty());

    Notebook.of("Jdbc|1").write("a", "b", "c");
    await().atMost(LONG).until(() -> seen.events.contains("c"));

    assertEquals(List.of("a", "b", "c"), seen.events);
    running.tell(ProjectionBehavior.stopMessage());
  }

  @Test
  void
      an_offset_with_huge_positions_and_epochs_fits_the_255_character_column_of_a_projection_offset_store() {
    JournalOffset offset = JournalOffset.startOf(Offset.noOffset(), JournalTopic.DEFAULT, 0, 1023);
    for (int i = 0; i < 16; i++) {
      offset =
          offset.withPosition(
              i, new LogPosition(-7, 1L << 40, Integer.MAX_VALUE), i < 3 ? 1_000_000 : 50);
    }

    assertThat(Base64.getEncoder().encode(offset.toBytes()).length).isLessThanOrEqualTo(255);
    assertEquals(
        offset.startPositions(),
        JournalOffset.fromBytes(ByteBuffer.wrap(offset.toBytes())).startPositions());
  }

  @Test
  @Tag("long")
  void running_queries_emit_no_purged_events_and_queries_by_persistence_id_fail_after_the_purge() {
    Notebook.of("Gone|1").write("a", "b").write("c");
    Notebook.of("Gone|2").write(IntStream.range(0, 20).boxed().toArray());
    var ids = queries.persistenceIds().filter("Gone|1"::equals).runWith(Sink.queue(), system);
    var byId = queries.eventsByPersistenceId("Gone|1", 3, 9).runWith(Sink.queue(), system);
    result(ids.pull());
    result(byId.pull());
    var begun = new CompletableFuture<Object>();
    var stalled =
        queries
            .currentEventsByPersistenceId("Gone|2", 1, 99)
            .map(begun::complete)
            .mapAsync(1, it -> new CompletableFuture<>())
            .run(system);
    result(begun);
    result(ReplicatedJournal.get(system).purge("Gone|2"));
    assertMessageContains(failureOf(stalled), "Gone|2", "purged");

    var found =
        all(
            queries
                .currentEventsBySlices("Gone", 0, 1023, Offset.noOffset())
                .mapAsync(
                    1,
                    it ->
                        ReplicatedJournal.get(system)
                            .purge("Gone|1")
                            .thenApply(done -> it.event())));
    Notebook.of("Gone|1").write("new");

    assertEquals(List.of("a"), found);
    assertMessageContains(failureOf(byId.pull()), "Gone|1", "purged");
    assertEquals(Optional.of("Gone|1"), result(ids.pull()));
    ids.cancel();
  }

  /** Asks for the second element only when the purge has completed. */
  private static CompletionStage<Integer> countWithPurgeAtFirst(String id, Source<?, ?> query) {
    return query
        .foldAsync(
            0, (count, it) -> ReplicatedJournal.get(system).purge(id).thenApply(done -> count + 1))
        .runWith(Sink.head(), system);
  }

  @Test
  @Tag("long")
  void
      a_purge_in_the_middle_of_an_atomic_write_hides_the_remaining_events_from_queries_by_slices_and_by_id() {
    Notebook.of("Cut|Aa").write("a", "b");
    Notebook.of("Cut|BB").write("kept");
    Notebook.of("CutById|1").write("a", "b");

    var byId =
        countWithPurgeAtFirst("CutById|1", queries.currentEventsByPersistenceId("CutById|1", 1, 2));
    List<String> bySlices =
        all(
            queries
                .<String>currentEventsBySlices("Cut", 0, 1023, Offset.noOffset())
                .foldAsync(
                    List.<String>of(),
                    (seen, envelope) ->
                        ReplicatedJournal.get(system)
                            .purge("Cut|Aa")
                            .thenApply(
                                done ->
                                    Stream.concat(seen.stream(), Stream.of(envelope.event()))
                                        .toList()))
                .mapConcat(seen -> seen));

    assertEquals(List.of("a", "kept"), bySlices);
    assertMessageContains(failureOf(byId), "CutById|1", "purged");
  }

  @Test
  void a_large_write_reaches_live_and_current_queries() {
    var live = queries.eventsByTag("huge", Offset.noOffset()).runWith(Sink.head(), system);

    Notebook.of("Huge|1").write("x".repeat(1 << 20), tagged("b", "huge"));

    assertEquals("b", result(live).event());
    assertEquals(2, all(queries.currentEventsBySlices("Huge", 0, 1023, Offset.noOffset())).size());
  }

  @Test
  void the_scala_api_returns_sorted_pages_of_persistence_ids_and_unwrapped_exceptions() {
    List.of("Paged|c", "Paged|a", "Paged|d", "Paged|b").forEach(it -> Notebook.of(it).write("a"));
    ScalaJournalQueries inScala = new ScalaJournalQueries(queries, Persistence.get(system));

    assertEquals(
        List.of("Paged|b", "Paged|c"),
        all(inScala.currentPersistenceIds(scala.Option.apply("Paged|a"), 2).asJava()));
    assertInstanceOf(
        NoSuchElementException.class,
        result(FutureConverters.asJava(inScala.loadEnvelope("Paged|a", 2).failed())));
  }

  @Test
  @Tag("long")
  void a_page_of_persistence_ids_reflects_the_writes_and_purges_since_the_previous_page() {
    List.of("Kept|b", "Kept|d", "Kept|f").forEach(it -> Notebook.of(it).write("a"));
    Source<String, NotUsed> page = queries.currentPersistenceIds(Optional.of("Kept|"), 3);
    assertEquals(List.of("Kept|b", "Kept|d", "Kept|f"), all(page));

    Notebook.of("Kept|a").write("a").deleteEventsTo(1);
    result(ReplicatedJournal.get(system).purge("Kept|d"));
    assertEquals(List.of("Kept|a", "Kept|b", "Kept|f"), all(page));

    result(ReplicatedJournal.get(system).purge("Kept|b"));
    Notebook.of("Kept|d").write("again");
    SharedNode.compact(SharedNode.kit);
    assertEquals(List.of("Kept|a", "Kept|d", "Kept|f"), all(page));
    assertEquals(List.of(), all(queries.currentPersistenceIds(Optional.empty(), 0)));
  }

  // <!-- not pekko 1 -->
  @ParameterizedTest
  @ValueSource(
      strings = {
        "CurrentEventsByPersistenceIdTypedQuery", "EventsByPersistenceIdTypedQuery",
        "CurrentEventsByPersistenceIdStartingFromSnapshotQuery",
            "EventsByPersistenceIdStartingFromSnapshotQuery",
        "CurrentEventsBySliceStartingFromSnapshotsQuery", "EventsBySliceStartingFromSnapshotsQuery"
      })
  void the_plugin_implements_the_newer_query_interfaces_where_akka_has_them(String name)
      throws ClassNotFoundException {
    Object inScala = PersistenceQuery.get(system).readJournalFor(JournalQueries.IDENTIFIER);
    String typed = akka.persistence.query.typed.EventEnvelope.class.getPackageName();

    assertInstanceOf(Class.forName(typed + ".javadsl." + name), queries);
    assertInstanceOf(Class.forName(typed + ".scaladsl." + name), inScala);
  }

  // <!-- /not pekko 1 -->

  @Test
  @Tag("long")
  void a_query_from_a_snapshot_fails_if_the_entity_is_purged_between_the_snapshot_and_the_events() {
    Notebook.of("Between|1").write("a").storeSnapshot("a").write("b");
    var query = queries.eventsByPersistenceIdStartingFromSnapshot("Between|1", 1, 9, it -> it);

    assertMessageContains(
        failureOf(countWithPurgeAtFirst("Between|1", query)), "Between|1", "purged");
  }

  @Test
  void a_query_from_a_snapshot_fails_instead_of_skipping_events_that_were_deleted_meanwhile() {
    Notebook retained = Notebook.of("Gap|1").write("a").storeSnapshot("a").write("b");
    var query =
        queries.currentEventsByPersistenceIdStartingFromSnapshot(
            "Gap|1",
            1,
            9,
            it -> it.equals("a") ? retained.storeSnapshot("ab").deleteEventsTo(2).write("c") : it);

    assertMessageContains(failureOf(query.run(system)), "Gap|1", "up to 2 were deleted");
    assertEquals(List.of("ab", "c"), all(query.map(it -> it.event())));
  }

  private Source<akka.persistence.query.typed.EventEnvelope<Object>, NotUsed> fromSnapshots(
      String type, Offset offset) {
    return queries.currentEventsBySlicesStartingFromSnapshots(type, 0, 1023, offset, it -> it);
  }

  @Test
  @Tag("long")
  void a_query_from_snapshots_emits_the_same_elements_when_it_resumes_after_any_element() {
    Random random = new Random(1);
    List<Notebook> notebooks =
        IntStream.range(0, 12).mapToObj(it -> Notebook.of("Mix|" + it * 16)).toList();
    Map<Integer, List<Object>> expected = new HashMap<>();
    for (int step = 0; step < 200; step++) {
      int entity = random.nextInt(notebooks.size());
      if (expected.containsKey(entity) && random.nextInt(5) == 0) {
        String snapshot = "snapshot " + step + " ".repeat(random.nextInt(6) == 0 ? 140_000 : 0);
        notebooks.get(entity).storeSnapshot(snapshot);
        expected.put(entity, new ArrayList<>(List.of(snapshot)));
      } else {
        List<String> events = List.of(step + "a", step + "b").subList(random.nextInt(2), 2);
        notebooks.get(entity).write(events.toArray());
        expected.computeIfAbsent(entity, _ -> new ArrayList<>()).addAll(events);
      }
    }

    Map<Integer, List<Object>> resumed = new HashMap<>();
    var next = all(fromSnapshots("Mix", Offset.noOffset()).take(1));
    for (; !next.isEmpty(); next = all(fromSnapshots("Mix", next.getFirst().offset()).take(1))) {
      addTo(resumed, next.getFirst());
    }
    Map<Integer, List<Object>> atOnce = new HashMap<>();
    all(fromSnapshots("Mix", Offset.noOffset())).forEach(it -> addTo(atOnce, it));

    assertEquals(expected, atOnce);
    assertEquals(expected, resumed);
  }

  private static void addTo(
      Map<Integer, List<Object>> byEntity, akka.persistence.query.typed.EventEnvelope<Object> it) {
    int entity = Integer.parseInt(it.persistenceId().substring("Mix|".length())) / 16;
    byEntity.computeIfAbsent(entity, _ -> new ArrayList<>()).add(it.event());
  }

  @Test
  void a_query_that_resumes_within_a_write_emits_a_snapshot_that_has_replaced_the_write() {
    Notebook notebook = Notebook.of("Within|1").write("a", "b", "c");
    Offset afterSecond = all(fromSnapshots("Within", Offset.noOffset())).get(1).offset();

    notebook.storeSnapshot("abc");

    assertEquals(List.of("abc"), all(fromSnapshots("Within", afterSecond).map(it -> it.event())));
  }

  @Test
  void
      a_query_from_snapshots_fails_instead_of_skipping_events_whose_snapshot_is_deleted_meanwhile() {
    // Both entities are in one partition, and the large snapshot is loaded only when it is emitted.
    Notebook.of("Lost|a").write("a").storeSnapshot("first");
    Notebook.of("Lost|b").write("b", "c").storeSnapshot("x".repeat(140_000));
    JournalStores stores = JournalStores.of(system);
    Source<?, NotUsed> query =
        queries.currentEventsBySlicesStartingFromSnapshots(
            "Lost",
            0,
            1023,
            Offset.noOffset(),
            _ -> {
              result(stores.call(it -> it.snapshots().delete("Lost|b", SnapshotRange.ALL)));
              return "deleted";
            });

    assertMessageContains(failureOf(query.run(system)), "Lost|b", "snapshot 2 was deleted");
  }

  // <!-- not pekko 1 -->
  @Test
  void typed_event_envelopes_contain_the_tags_of_the_event() {
    Notebook.of("Typed|1").write(tagged("a", "typed"));

    assertEquals(
        Set.of("typed"),
        all(queries.currentEventsByPersistenceIdTyped("Typed|1", 1, 1)).get(0).getTags());
    assertEquals(
        Set.of("typed"),
        all(queries.currentEventsBySlices("Typed", 0, 1023, Offset.noOffset())).get(0).getTags());
  }

  // <!-- /not pekko 1 -->

  @Test
  @Tag("long")
  void
      a_query_from_snapshots_replaces_earlier_events_with_the_snapshot_after_compaction_and_from_any_offset() {
    Notebook.of("Snap|1").write("a").write("b", "c").storeSnapshot("abc").write("d", "e");
    Notebook.of("Snap|2").write("f").storeSnapshot("f!").deleteEventsTo(1);
    Notebook.of("Snap|3").write("g");
    SharedNode.compact(SharedNode.kit);
    List<Object> expected = List.of("abc", "d", "e", "f!", "g");

    Offset offset = Offset.noOffset();
    for (int i = 0; i < expected.size(); i++) {
      var rest =
          all(
              queries.currentEventsBySlicesStartingFromSnapshots(
                  "Snap", 0, 1023, offset, it -> it));
      assertEquals(expected.subList(i, 5), rest.stream().map(it -> it.event()).toList());
      offset = rest.get(0).offset();
    }
    assertEquals(
        List.of("abc", "d"),
        all(
            queries
                .eventsByPersistenceIdStartingFromSnapshot("Snap|1", 1, 4, it -> it)
                .map(it -> it.event())));
  }

  private Source<akka.persistence.query.typed.EventEnvelope<Object>, NotUsed> bySlices(
      String type, Offset offset) {
    return queries.currentEventsBySlices(type, 0, 1023, offset);
  }

  /** Returns the offset after the query's first elements, as a projection would load it. */
  private Offset offsetAfter(int count, String type) {
    var offset = (JournalOffset) all(bySlices(type, Offset.noOffset())).get(count - 1).offset();
    return JournalOffset.fromBytes(ByteBuffer.wrap(offset.toBytes()));
  }

  private void compactUntil(String type, Object... remaining) {
    await()
        .atMost(LONG)
        .until(
            () -> {
              SharedNode.compact(SharedNode.kit);
              return all(bySlices(type, Offset.noOffset()).map(it -> it.event()))
                  .equals(List.of(remaining));
            });
  }

  private static void assertMissedEvents(Source<?, ?> query, String persistenceId) {
    // A projection would store the offset of any element that came before the failure.
    var failure =
        assertInstanceOf(JournalException.class, failureOf(query.runWith(Sink.head(), system)));
    assertEquals(ErrorCode.EVENTS_DELETED, failure.error());
    assertMessageContains(failure, persistenceId, "To go on without");
  }

  @Test
  void a_query_that_resumes_fails_only_if_compaction_has_removed_events_that_it_would_emit() {
    Notebook notebook = Notebook.of("Missed|1").write(tagged("a", "early"), tagged("b", "late"));
    notebook.write(tagged("c", "late")).write("d");
    Offset insideWrite = offsetAfter(1, "Missed");
    Offset afterB = offsetAfter(2, "Missed");
    Offset afterD = offsetAfter(4, "Missed");
    Offset early = all(queries.currentEventsByTag("early", Offset.noOffset())).getLast().offset();
    Offset late = all(queries.currentEventsByTag("late", Offset.noOffset())).getFirst().offset();
    // The second deletion replaces the first, which event 5 links to.
    notebook.deleteEventsTo(3).write(tagged("e", "early")).deleteEventsTo(4);
    notebook.write("f");
    compactUntil("Missed", "e", "f");

    assertMissedEvents(bySlices("Missed", insideWrite), "Missed|1");
    assertMissedEvents(bySlices("Missed", afterB), "Missed|1");
    assertMissedEvents(queries.eventsBySlices("Missed", 0, 1023, afterB), "Missed|1");
    assertMissedEvents(queries.eventsByTag("late", late), "Missed|1");
    assertEquals(List.of("e", "f"), all(bySlices("Missed", afterD).map(it -> it.event())));
    assertEquals(List.of("e"), events(queries.currentEventsByTag("early", early)));
    assertEquals(2, all(bySlices("Missed", Offset.timestamp(Instant.EPOCH))).size());
    var fromSnapshots =
        queries.currentEventsBySlicesStartingFromSnapshots("Missed", 0, 1023, afterB, it -> it);
    assertMissedEvents(fromSnapshots, "Missed|1");
    notebook.storeSnapshot("a to f");
    assertEquals(List.of("a to f"), all(fromSnapshots.map(it -> it.event())));
  }

  @Test
  void a_reader_resumes_past_events_that_were_gone_before_it_began_but_not_past_later_ones() {
    // The two IDs have the same hash, and therefore the same partition.
    Notebook.of("Rebuilt|Aa").write("a");
    Notebook other = Notebook.of("Rebuilt|BB").write("gone").deleteEventsTo(1).write("b");
    compactUntil("Rebuilt", "a", "b");
    Offset afterA = offsetAfter(1, "Rebuilt");

    assertEquals(List.of("b"), all(bySlices("Rebuilt", afterA).map(it -> it.event())));

    other.deleteEventsTo(2);
    compactUntil("Rebuilt", "a");
    assertMissedEvents(bySlices("Rebuilt", afterA), "Rebuilt|BB");
  }

  @Test
  @Tag("long")
  void a_query_notices_missed_events_in_a_partition_that_it_has_not_read_unless_they_are_purged() {
    Notebook.of("Unread|1").write("a");
    Offset afterA = offsetAfter(1, "Unread");
    assertThat(queries.sliceForPersistenceId("Unread|1") / 64)
        .isNotEqualTo(queries.sliceForPersistenceId("Unread|x2") / 64);
    Notebook.of("Unread|x2").write("x".repeat(1 << 20)).deleteEventsTo(1);
    compactUntil("Unread", "a");
    assertMissedEvents(bySlices("Unread", afterA), "Unread|x2");

    result(ReplicatedJournal.get(system).purge("Unread|x2"));

    assertEquals(List.of(), all(bySlices("Unread", afterA)));
  }

  @Test
  @Tag("long")
  void live_queries_fail_if_compaction_overtakes_them() {
    Notebook notebook = Notebook.of("Overtaken|1").write("first");
    var stalled =
        Stream.<Source<?, NotUsed>>of(
                queries.eventsBySlices("Overtaken", 0, 1023, Offset.noOffset()),
                queries.eventsByPersistenceId("Overtaken|1", 0, Long.MAX_VALUE))
            .map(
                query -> {
                  var begun = new CompletableFuture<Object>();
                  var resumed = new CompletableFuture<Object>();
                  var ended = query.map(begun::complete).mapAsync(1, _ -> resumed).run(system);
                  result(begun);
                  return Map.entry(resumed, ended);
                })
            .toList();
    // These are more than a query buffers.
    IntStream.range(0, 60).forEach(_ -> notebook.write("x".repeat(30_000)));
    notebook.deleteEventsTo(61).write("last");
    compactUntil("Overtaken", "last");

    for (var query : stalled) {
      query.getKey().complete("go on");
      assertMessageContains(failureOf(query.getValue()), "Overtaken|1", "To go on without");
    }
  }

  @Test
  void a_query_by_persistence_id_that_resumes_at_a_deleted_event_fails() {
    Notebook.of("Resumed|1").write("a").write("b").write("c").write("d").deleteEventsTo(3);

    assertMissedEvents(queries.currentEventsByPersistenceId("Resumed|1", 2, 9), "Resumed|1");
    assertMissedEvents(queries.eventsByPersistenceId("Resumed|1", 3, 9), "Resumed|1");
    assertEquals(List.of("d"), events(queries.currentEventsByPersistenceId("Resumed|1", 4, 9)));
    assertEquals(List.of("d"), events(queries.currentEventsByPersistenceId("Resumed|1", 1, 9)));
    assertInstanceOf(NoSuchElementException.class, failureOf(queries.loadEnvelope("Resumed|1", 2)));
    assertEquals(Optional.empty(), result(queries.timestampOf("Resumed|1", 2)));
  }

  @Test
  void the_baselines_of_a_large_offset_are_rounded_up_once_so_that_it_fits_an_offset_store() {
    JournalOffset offset = JournalOffset.startOf(Offset.noOffset(), JournalTopic.DEFAULT, 0, 1023);
    Map<Integer, Long> baselines = new HashMap<>();
    for (int i = 0; i < 16; i++) {
      offset = offset.withPosition(i, new LogPosition(-7, 50_000_000, 3), 0);
      baselines.put(i, 900_000_001L + i);
    }

    byte[] bytes = offset.withBaselines(baselines).toBytes();

    JournalOffset loaded = JournalOffset.fromBytes(ByteBuffer.wrap(bytes));
    assertThat(Base64.getEncoder().encode(bytes).length).isLessThanOrEqualTo(255);
    assertThat(loaded.baselines().get(15)).isBetween(900_000_016L, 901_000_000L);
    assertThat(loaded.toBytes()).isEqualTo(bytes);
  }

  @Test
  @Tag("long")
  void a_query_by_slices_emits_deleted_events_until_compaction_has_removed_them() {
    Notebook.of("Letter|1").write("a").write("b", "c").deleteEventsTo(3).write("d");
    Source<String, NotUsed> letters =
        queries
            .<String>currentEventsBySlices("Letter", 0, 1023, Offset.noOffset())
            .map(envelope -> envelope.event());
    assertEquals(List.of("a", "b", "c", "d"), all(letters));

    await()
        .atMost(LONG)
        .until(
            () -> {
              SharedNode.compact(SharedNode.kit);
              return all(letters).equals(List.of("d"));
            });
  }
}
