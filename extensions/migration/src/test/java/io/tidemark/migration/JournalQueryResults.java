package io.tidemark.migration;

import static io.tidemark.entities.SharedNode.result;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.NotUsed;
import akka.persistence.query.DurableStateChange;
import akka.persistence.query.Offset;
import akka.persistence.query.UpdatedDurableState;
import akka.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import akka.persistence.query.javadsl.CurrentEventsByTagQuery;
import akka.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import akka.persistence.query.javadsl.DurableStateStorePagedPersistenceIdsQuery;
import akka.persistence.query.javadsl.DurableStateStoreQuery;
import akka.persistence.query.javadsl.PagedPersistenceIdsQuery;
import akka.persistence.query.typed.EventEnvelope;
import akka.persistence.query.typed.javadsl.CurrentEventsBySliceQuery;
import akka.persistence.query.typed.javadsl.DurableStateStoreBySliceQuery;
import akka.persistence.query.typed.javadsl.EventTimestampQuery;
import akka.persistence.query.typed.javadsl.LoadEventQuery;
import akka.stream.javadsl.Source;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.migration.internal.journal.PersistencePluginClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Asks a journal everything that a reference can answer. Each comment that begins with "Differs" is
 * a row of the table in docs/reference/entities.md.
 */
final class JournalQueryResults {
  /** Differs: Apache's R2DBC plugin removes the row of a deleted state, as the JDBC plugin does. */
  static final boolean R2DBC_KEEPS_DELETED_STATES =
      !Offset.class.getName().startsWith("org.apache.");

  private final AnyJournal journal;
  private final boolean isJdbc;
  private final boolean keepsDeletedStates;
  private final boolean isCopy;
  private final Random random;
  private final Map<String, Object> all = new TreeMap<>();
  private final Map<String, Long> deletedTo = new HashMap<>();

  private JournalQueryResults(AnyJournal journal, boolean isJdbc, boolean isCopy, long seed) {
    this.journal = journal;
    this.isJdbc = isJdbc;
    this.keepsDeletedStates = !isJdbc && R2DBC_KEEPS_DELETED_STATES;
    this.isCopy = isCopy;
    this.random = new Random(seed);
  }

  /**
   * @param isJdbc whether the reference is the JDBC plugin
   * @param isCopy whether the answers have what only a migration keeps, such as timestamps
   */
  static Map<String, Object> of(AnyJournal journal, boolean isJdbc, boolean isCopy, long seed) {
    JournalQueryResults results = new JournalQueryResults(journal, isJdbc, isCopy, seed);
    RandomChanges.IDS.forEach(results::queryEntity);
    results.queryIds();
    if (isJdbc) {
      RandomChanges.TAGS.forEach(results::queryTag);
    } else {
      results.querySlices();
    }
    return results.all;
  }

  static void assertSame(Map<String, Object> expected, Map<String, Object> found) {
    expected.forEach(
        (queryName, expectedResult) ->
            assertEquals(expectedResult, found.get(queryName), queryName));
  }

  private void queryEntity(String id) {
    PersistencePluginClient calls = journal.pluginClient();
    long highest = calls.readHighestSequenceNr(id);
    long from = random.nextLong(highest + 2);
    long to = from + random.nextLong(highest + 2);
    deletedTo.put(id, highest);
    calls.replay(
        id,
        1,
        Long.MAX_VALUE,
        Long.MAX_VALUE,
        it -> deletedTo.merge(id, it.sequenceNr() - 1, Math::min));
    all.put("highest " + id, highest);
    all.put(
        "recovery " + id,
        journal.notebook(id).recovered().stream().map(JournalQueryResults::brief).toList());
    all.put("replay " + id, replay(id, 1, Long.MAX_VALUE, Long.MAX_VALUE));
    all.put("range " + id, replay(id, from, to, Long.MAX_VALUE));
    // Differs: R2DBC's limit counts deleted events, too.
    all.put("limit " + id, replay(id, isJdbc ? from : deletedTo.get(id) + 1, to, 2));
    all.put(
        "snapshot " + id,
        calls
            .loadLatestSnapshot(id)
            .map(
                it ->
                    List.of(
                        it.metadata().sequenceNr(),
                        brief(it.snapshot()),
                        brief(it.metadata().metadata()),
                        copied(it.metadata().timestamp()))));
    var state = calls.loadState(id);
    all.put("state " + id, List.of(brief(state.value()), revision(state.revision())));
    all.put(
        "by ID " + id,
        journal.all(
            journal
                .query(CurrentEventsByPersistenceIdQuery.class)
                .currentEventsByPersistenceId(id, from, to)
                .map(this::describe)));
    if (!isJdbc) {
      all.put(
          "timestamp " + id,
          result(journal.query(EventTimestampQuery.class).timestampOf(id, from))
              .map(it -> copied(it.toEpochMilli())));
      all.put(
          "load " + id,
          result(
              journal
                  .query(LoadEventQuery.class)
                  .loadEnvelope(id, from)
                  .handle(
                      (it, failure) ->
                          it != null ? describe(it) : FailureCauses.unwrap(failure).getClass())));
    }
  }

  private List<Object> replay(String id, long from, long to, long max) {
    List<Object> events = new ArrayList<>();
    journal
        .pluginClient()
        .replay(
            id,
            from,
            to,
            max,
            it ->
                events.add(List.of(it.sequenceNr(), brief(it.payload()), copied(it.writerUuid()))));
    return events;
  }

  private void queryIds() {
    // Differs: JDBC does not list an entity whose events are all deleted.
    all.put(
        "IDs",
        journal
            .all(journal.query(CurrentPersistenceIdsQuery.class).currentPersistenceIds())
            .stream()
            .filter(id -> !isJdbc || !deletedTo.get(id).equals(all.get("highest " + id)))
            .sorted()
            .toList());
    if (!isJdbc) {
      all.put(
          "paged IDs",
          pages(
              after ->
                  journal.query(PagedPersistenceIdsQuery.class).currentPersistenceIds(after, 5)));
      all.put(
          "paged IDs of states",
          pages(
                  after ->
                      ((DurableStateStorePagedPersistenceIdsQuery<?>) journal.states())
                          .currentPersistenceIds(after, 5))
              .stream()
              .filter(
                  id ->
                      keepsDeletedStates
                          || journal.pluginClient().loadState(id).value().isPresent())
              .toList());
    }
  }

  /** Differs: the database's collation decides the order of its pages. */
  private List<String> pages(Function<Optional<String>, Source<String, NotUsed>> query) {
    List<String> ids = new ArrayList<>();
    Optional<String> after = Optional.empty();
    while (ids.addAll(journal.all(query.apply(after)))) {
      after = Optional.of(ids.get(ids.size() - 1));
    }
    return ids.stream().sorted().toList();
  }

  private void queryTag(String tag) {
    var query = journal.query(CurrentEventsByTagQuery.class);
    all.put(
        "tag " + tag,
        resumed(at -> query.currentEventsByTag(tag, at), it -> it.offset())
            .filter(it -> exists(it.persistenceId(), it.sequenceNr()))
            .map(this::describe)
            .toList());
    all.put(
        "changes " + tag,
        changes(
            ((DurableStateStoreQuery<?>) journal.states()).currentChanges(tag, Offset.noOffset())));
  }

  private void querySlices() {
    int middle = random.nextInt(1023);
    var query = journal.query(CurrentEventsBySliceQuery.class);
    for (int[] it : new int[][] {{0, middle}, {middle + 1, 1023}}) {
      // Differs: several partitions order only the events of each entity.
      all.put(
          "slices from " + it[0],
          resumed(
                  at -> query.currentEventsBySlices(RandomChanges.TYPE, it[0], it[1], at),
                  EventEnvelope::offset)
              .filter(event -> exists(event.persistenceId(), event.sequenceNr()))
              .sorted(Comparator.comparing(EventEnvelope::persistenceId))
              .map(this::describe)
              .toList());
      all.put(
          "changes from " + it[0],
          changes(
              ((DurableStateStoreBySliceQuery<?>) journal.states())
                  .currentChangesBySlices(RandomChanges.TYPE, it[0], it[1], Offset.noOffset())));
    }
  }

  /** Stops a query somewhere, and continues it from its offset. */
  private <T> Stream<T> resumed(
      Function<Offset, Source<T, NotUsed>> query, Function<T, Offset> offsetOf) {
    List<T> first = journal.all(query.apply(Offset.noOffset()).take(1 + random.nextInt(20)));
    Offset at = first.isEmpty() ? Offset.noOffset() : offsetOf.apply(first.get(first.size() - 1));
    return Stream.concat(first.stream(), journal.all(query.apply(at)).stream());
  }

  /** Differs: queries by tag and by slices emit deleted events until they are cleaned. */
  private boolean exists(String id, long number) {
    return number > deletedTo.get(id);
  }

  /** Differs: JDBC emits no deletion. */
  private List<String> changes(Source<? extends DurableStateChange<?>, NotUsed> query) {
    return journal.all(query).stream()
        .filter(it -> keepsDeletedStates || it instanceof UpdatedDurableState)
        .map(
            change ->
                change.persistenceId()
                    + (change instanceof UpdatedDurableState<?> it
                        ? List.of(
                            revision(it.revision()), brief(it.value()), copied(it.timestamp()))
                        : "deleted"))
        .sorted()
        .toList();
  }

  /** Differs: after a deletion, JDBC begins again at revision 1. */
  private Object revision(long revision) {
    return keepsDeletedStates ? revision : copied(revision);
  }

  private Object describe(akka.persistence.query.EventEnvelope it) {
    return List.of(it.persistenceId(), it.sequenceNr(), brief(it.event()), copied(it.timestamp()));
  }

  private Object describe(EventEnvelope<Object> it) {
    return List.of(
        it.persistenceId(),
        it.sequenceNr(),
        brief(it.event()),
        copied(it.timestamp()),
        it.entityType(),
        // <!-- akka -->
        new TreeSet<>(it.getTags()),
        // <!-- /akka -->
        it.slice());
  }

  private Object copied(Object value) {
    return isCopy ? value : "";
  }

  private static String brief(Object value) {
    return "%.24s#%x".formatted(value, value.hashCode());
  }
}
