package io.tidemark.migration;

import static io.tidemark.entities.SharedNode.failureOf;
import static io.tidemark.entities.SharedNode.result;

import akka.persistence.SnapshotMetadata;
import akka.persistence.journal.Tagged;
import io.tidemark.entities.Notebook;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import scala.Option;

/** Writes, deletions, snapshots and durable states. One seed gives the same in each journal. */
final class RandomChanges {
  static final String TYPE = "Note";
  static final List<String> TAGS = List.of("red", "grün, \"ok\"", "blue");
  static final List<String> IDS =
      IntStream.range(0, 14).mapToObj(it -> TYPE + "|" + it + "é'%").toList();

  private final AnyJournal journal;
  private final Random random;
  private final Map<String, Notebook> running = new HashMap<>();

  private RandomChanges(AnyJournal journal, long seed) {
    this.journal = journal;
    this.random = new Random(seed);
  }

  static void apply(AnyJournal journal, long seed, int count) {
    RandomChanges changes = new RandomChanges(journal, seed);
    IntStream.range(0, count).forEach(it -> changes.next());
  }

  /** The last four entities are durable states, and one more has only snapshots. */
  private void next() {
    int index = random.nextInt(IDS.size());
    String id = IDS.get(index);
    int kind = index > 9 ? random.nextInt(3) : index == 9 ? 3 : 3 + random.nextInt(13);
    long highest = journal.pluginClient().readHighestSequenceNr(id);
    switch (kind) {
      case 0, 1 ->
          result(
              journal
                  .states()
                  .upsertObject(
                      id, nextRevision(id), value(), random.nextInt(4) == 0 ? "" : tag()));
      case 3 ->
          journal
              .pluginClient()
              .saveSnapshot(
                  new SnapshotMetadata(id, index == 9 ? 7 : highest, 0, Option.apply(value())),
                  value());
      case 2 -> deleteState(id);
      case 4 -> entity(id).write(event()).storeSnapshot(value());
      case 5 ->
          entity(id)
              .write(event())
              .deleteEventsTo(
                  random.nextBoolean() ? highest + 1 : 1 + random.nextLong(highest + 1));
      case 6 -> journal.deleteSnapshots(id);
      case 7 -> running.remove(id);
      case 8 -> {
        failureOf(entity(id).writeAsync(event(), new Object()));
        running.remove(id);
      }
      default ->
          entity(id).write(Stream.generate(this::event).limit(1 + random.nextInt(4)).toArray());
    }
  }

  /** The plugins that do not keep the revision of a deletion disagree on which one to pass. */
  @SuppressWarnings("deprecation")
  private void deleteState(String id) {
    boolean isJdbc = journal.plugins().equals(JournalMigration.Plugins.JDBC);
    boolean isR2dbc = journal.plugins().equals(JournalMigration.Plugins.R2DBC);
    result(
        isJdbc || (isR2dbc && !JournalQueryResults.R2DBC_KEEPS_DELETED_STATES)
            ? journal.states().deleteObject(id)
            : journal.states().deleteObject(id, nextRevision(id)));
  }

  private long nextRevision(String id) {
    return journal.pluginClient().loadState(id).revision() + 1;
  }

  private Notebook entity(String id) {
    return running.computeIfAbsent(id, journal::notebook);
  }

  private Object event() {
    return random.nextInt(3) == 0
        ? value()
        : new Tagged(value(), Set.copyOf(List.of(tag(), tag())));
  }

  private String tag() {
    return TAGS.get(random.nextInt(TAGS.size()));
  }

  private Object value() {
    return switch (random.nextInt(100)) {
      case 0 -> "large".repeat(120_000 + random.nextInt(100));
      case 1, 2, 3 -> "";
      default -> random.nextBoolean() ? (Object) random.nextInt() : "text " + random.nextInt();
    };
  }
}
