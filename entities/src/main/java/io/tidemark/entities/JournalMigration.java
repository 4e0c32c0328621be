package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.persistence.PersistentImpl;
import akka.persistence.PersistentRepr;
import akka.persistence.SelectedSnapshot;
import akka.persistence.journal.Tagged;
import akka.persistence.query.PersistenceQuery;
import akka.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import akka.stream.javadsl.Source;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.journal.JournalPlugin;
import io.tidemark.entities.journal.Payloads;
import io.tidemark.entities.journal.SnapshotPlugin;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import scala.Option;

/**
 * Copies all events, and each entity's latest snapshot, from one journal plugin to another. It
 * reads each event back and compares it. A second run checks everything again, and copies only what
 * is missing. No entity may run meanwhile. {@link MigrationCommand} is its command line.
 */
public final class JournalMigration {
  private static final int PAGE_EVENTS = 2_000;
  private static final int PARALLEL_ENTITIES = 16;

  /** The IDs of a journal's three plugins. */
  public record Plugins(String journal, String query, String snapshotStore) {
    /** The replicated journal. */
    public static final Plugins TIDEMARK =
        new Plugins(JournalPlugin.ID, JournalQueries.IDENTIFIER, SnapshotPlugin.ID);
  }

  /**
   * @param entities those that are copied and checked, of {@code allEntities}
   * @param events those that are checked
   * @param copiedEvents those of them that this run has written
   * @param snapshots those that are checked
   */
  public record Progress(
      long entities, long allEntities, long events, long copiedEvents, long snapshots) {}

  private final ActorSystem<?> system;
  private final PluginCalls source;
  private final PluginCalls target;
  private final Payloads payloads;
  private final AtomicLong checked = new AtomicLong();
  private final AtomicLong copied = new AtomicLong();
  private final AtomicLong snapshots = new AtomicLong();
  private final EventTags sourceTags;

  /** Those of the events that an earlier run has copied, perhaps with fewer tags. */
  private final EventTags targetTags;

  /** The entities for which this run has written tags. An ID may be listed twice. */
  private final Set<String> newlyTagged = ConcurrentHashMap.newKeySet();

  private JournalMigration(
      ActorSystem<?> system, Plugins from, Plugins to, EventTags sourceTags, EventTags targetTags) {
    this.system = system;
    this.sourceTags = sourceTags;
    this.targetTags = targetTags;
    this.source = new PluginCalls(system, from.journal(), from.snapshotStore());
    this.target = new PluginCalls(system, to.journal(), to.snapshotStore());
    this.payloads = new Payloads(system);
  }

  /**
   * Run it without event adapters in the two journals' settings, so that events stay as stored. It
   * fails with a {@link JournalException} that names the entity, also when the target has other
   * events, or has them without one of these tags.
   *
   * @param ids the entities to copy; it is run twice. See {@link #idsOf}
   * @param tags those to keep; Akka has no query for the tags of an event
   * @param progress called after each entity
   */
  public static CompletionStage<Progress> run(
      ActorSystem<?> system,
      Plugins from,
      Plugins to,
      Source<String, NotUsed> ids,
      Set<String> tags,
      Consumer<Progress> progress) {
    if (from.journal().equals(to.journal())) {
      throw new IllegalArgumentException("source and target are the same journal: " + to.journal());
    }
    return EventTags.read(system, from.query(), tags)
        .thenCombine(
            EventTags.read(system, to.query(), tags),
            (ofSource, ofTarget) -> new JournalMigration(system, from, to, ofSource, ofTarget))
        .thenCompose(
            migration ->
                ids.runFold(0L, (count, id) -> count + 1, system)
                    .thenCompose(all -> migration.copyAll(ids, all, progress)));
  }

  /**
   * The entities that a journal lists. Some journals, such as the JDBC one, leave out those whose
   * events are all deleted, although they may have a snapshot.
   */
  public static Source<String, NotUsed> idsOf(ActorSystem<?> system, Plugins journal) {
    return PersistenceQuery.get(system)
        .getReadJournalFor(CurrentPersistenceIdsQuery.class, journal.query())
        .currentPersistenceIds();
  }

  private CompletionStage<Progress> copyAll(
      Source<String, NotUsed> ids, long all, Consumer<Progress> listener) {
    return ids.mapAsyncUnordered(
            PARALLEL_ENTITIES,
            id ->
                target
                    .read(id, 1, 0, 0)
                    .thenCompose(end -> copyFrom(id, 1, end.highest()))
                    .thenCompose(done -> copySnapshot(id))
                    .thenApply(done -> id))
        .runFold(
            new Progress(0, all, 0, 0, 0),
            (before, id) -> {
              Progress now =
                  new Progress(
                      before.entities() + 1, all, checked.get(), copied.get(), snapshots.get());
              listener.accept(now);
              return now;
            },
            system);
  }

  /**
   * @param highest the target's highest sequence number
   */
  private CompletionStage<?> copyFrom(String id, long first, long highest) {
    return source
        .read(id, first, Long.MAX_VALUE, PAGE_EVENTS)
        .thenCompose(
            page -> {
              require(highest <= page.highest(), id, "has more events, up to " + highest);
              List<PersistentRepr> events = page.events();
              if (events.isEmpty()) {
                return first == 1 ? copyHighest(id, page.highest(), highest) : done();
              }
              long last = events.get(events.size() - 1).sequenceNr();
              long deletedTo = first == 1 ? events.get(0).sequenceNr() - 1 : 0;
              events.stream().filter(it -> it.sequenceNr() <= highest).forEach(this::compareTags);
              return write(
                      id, highest, events.stream().filter(it -> it.sequenceNr() > highest).toList())
                  .thenCompose(
                      done ->
                          deletedTo > 0
                              ? target.delete(id, deletedTo).thenApply(it -> Done.getInstance())
                              : done())
                  .thenCompose(done -> target.read(id, first, last, Long.MAX_VALUE))
                  .thenAccept(stored -> compare(id, events, stored.events()))
                  .thenCompose(done -> copyFrom(id, last + 1, Math.max(highest, last)))
                  .thenApply(done -> Done.getInstance());
            });
  }

  /** A journal learns the highest number of an entity without events only from a deleted one. */
  private CompletionStage<Done> copyHighest(String id, long wanted, long highest) {
    if (wanted == 0) {
      return done();
    }
    PersistentRepr filler =
        new PersistentImpl(
            "deleted",
            wanted,
            id,
            "",
            false,
            akka.actor.ActorRef.noSender(),
            "",
            0,
            Option.empty());
    CompletionStage<?> written =
        highest < wanted ? target.write(id, highest, List.of(filler)) : done();
    return written
        .thenCompose(done -> target.delete(id, wanted))
        .thenApply(done -> Done.getInstance());
  }

  /** Rejected events leave gaps in the numbers, and each run between gaps is one write. */
  private CompletionStage<Done> write(String id, long highest, List<PersistentRepr> events) {
    if (events.isEmpty()) {
      return done();
    }
    long first = events.get(0).sequenceNr();
    int count = 1;
    while (count < events.size() && events.get(count).sequenceNr() == first + count) {
      count++;
    }
    long last = first + count - 1;
    List<PersistentRepr> rest = events.subList(count, events.size());
    copied.addAndGet(count);
    return target
        .write(id, highest, events.subList(0, count).stream().map(this::withTags).toList())
        .thenCompose(done -> write(id, last, rest));
  }

  private PersistentRepr withTags(PersistentRepr event) {
    Set<String> tags = sourceTags.of(event.persistenceId(), event.sequenceNr());
    if (tags.isEmpty()) {
      return event;
    }
    newlyTagged.add(event.persistenceId());
    return event.withPayload(new Tagged(event.payload(), tags));
  }

  private void compareTags(PersistentRepr event) {
    String id = event.persistenceId();
    Set<String> lacking = new TreeSet<>(sourceTags.of(id, event.sequenceNr()));
    lacking.removeAll(targetTags.of(id, event.sequenceNr()));
    if (!lacking.isEmpty() && !newlyTagged.contains(id)) {
      throw new JournalException(
          ErrorCode.INVALID_RECORD,
          ("Entity %s: an earlier run has copied event %d without the tags %s, and stored events"
                  + " cannot get tags. Run the migration with all tags into an empty target")
              .formatted(id, event.sequenceNr(), lacking));
    }
  }

  private void compare(String id, List<PersistentRepr> expected, List<PersistentRepr> found) {
    for (int i = 0; i < expected.size(); i++) {
      PersistentRepr it = expected.get(i);
      boolean isSame =
          i < found.size()
              && it.sequenceNr() == found.get(i).sequenceNr()
              && it.manifest().equals(found.get(i).manifest())
              && isSame(id, it.payload(), found.get(i).payload());
      require(isSame, id, "has another event at number " + it.sequenceNr());
    }
    require(found.size() == expected.size(), id, "has events that the source lacks");
    checked.addAndGet(expected.size());
  }

  private CompletionStage<Done> copySnapshot(String id) {
    return source
        .latestSnapshot(id)
        .thenCompose(found -> found.isEmpty() ? done() : copySnapshot(id, found.get(), true));
  }

  private CompletionStage<Done> copySnapshot(String id, SelectedSnapshot wanted, boolean maySave) {
    long number = wanted.metadata().sequenceNr();
    return target
        .latestSnapshot(id)
        .thenCompose(
            found -> {
              if (found.isPresent()
                  && found.get().metadata().sequenceNr() == number
                  && isSame(id, wanted.snapshot(), found.get().snapshot())) {
                snapshots.incrementAndGet();
                return done();
              }
              require(maySave, id, "has another latest snapshot than that of number " + number);
              return target.save(wanted).thenCompose(saved -> copySnapshot(id, wanted, false));
            });
  }

  /** A class may lack {@code equals}, and a serializer may write a set in any order. */
  private boolean isSame(String id, Object one, Object other) {
    return Objects.deepEquals(one, other)
        || payloads.write(id, one).equals(payloads.write(id, other));
  }

  private static void require(boolean condition, String id, String problem) {
    if (!condition) {
      throw new JournalException(
          ErrorCode.INVALID_RECORD,
          ("Entity %s: the target %s. Check that no application writes to either journal, remove"
                  + " the entity from the target, and run the migration again")
              .formatted(id, problem));
    }
  }

  private static CompletionStage<Done> done() {
    return CompletableFuture.completedFuture(Done.getInstance());
  }
}
