package io.tidemark.migration.internal.journal;

import akka.actor.ActorRef;
import akka.persistence.PersistentImpl;
import akka.persistence.PersistentRepr;
import akka.persistence.SelectedSnapshot;
import akka.persistence.SnapshotMetadata;
import akka.persistence.journal.Tagged;
import io.tidemark.entities.internal.journal.PayloadSerialization;
import io.tidemark.internal.entityjournal.JournalRecord.State;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.store.SnapshotStore.Snapshot;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Lets a journal migration read or write a journal whose storage format it does not know, such as
 * Cassandra's, by using only Akka Persistence's plugin API.
 *
 * <p>That API cannot reliably list all entities or an event's tags, so only the persistence IDs and
 * tags that the user names are covered. Durable state is not supported.
 */
public final class GenericPluginJournal implements StoredJournal {
  private static final int PAGE_EVENTS = 2_000;

  private final String name;
  private final PersistencePluginClient plugins;
  private final PayloadSerialization payloads;
  private final Set<String> ids;
  private final Supplier<EventTagIndex> tagQueries;
  private volatile EventTagIndex tags;

  public GenericPluginJournal(
      String name,
      PersistencePluginClient plugins,
      PayloadSerialization payloads,
      Set<String> ids,
      Supplier<EventTagIndex> tagQueries) {
    if (plugins.hasAdapters()) {
      throw MigrationErrors.ofSettings(
          "The event adapters of %s would change the copied events. Remove them from the settings for the migration",
          name);
    }
    this.name = name;
    this.plugins = plugins;
    this.payloads = payloads;
    this.ids = ids;
    this.tagQueries = tagQueries;
    readTags();
  }

  /** Rebuilds the tag index, so that it includes the events that were written since it was last built. */
  public void readTags() {
    tags = tagQueries.get();
  }

  @Override
  public Set<Characteristic> traits() {
    return Set.of();
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public PersistencePluginClient plugins() {
    return plugins;
  }

  @Override
  public Map<String, EntityFingerprint> versions() {
    Map<String, EntityFingerprint> all = new HashMap<>();
    for (String id : ids) {
      long highest = highest(id);
      EntityFingerprint events =
          new EntityFingerprint(highest, EntityFingerprint.UNKNOWN, deletedTo(id, highest), 0);
      all.put(
          id,
          plugins
              .latestSnapshot(id)
              .map(SelectedSnapshot::metadata)
              .map(it -> events.with(it.sequenceNr(), it.timestamp()))
              .orElse(events));
    }
    return all;
  }

  @Override
  public boolean hasOnlyCopies(Set<String> all) {
    return false;
  }

  @Override
  public long highest(String id) {
    return plugins.highest(id);
  }

  /**
   * Replays events in ranges of sequence numbers. Paging by a replay's maximum count would be
   * unreliable, because plugins disagree on what it counts.
   */
  @Override
  public ResultCursor<EntityEvent> events(String id, long from, long to) {
    long[] next = {from};
    return ResultCursor.flatten(
        () -> {
          if (next[0] > to) {
            return null;
          }
          List<EntityEvent> page = new ArrayList<>();
          long last = Math.min(to, next[0] + PAGE_EVENTS - 1);
          plugins.replay(id, next[0], last, PAGE_EVENTS, it -> page.add(stored(id, it)));
          next[0] = last + 1;
          return page;
        });
  }

  private EntityEvent stored(String id, PersistentRepr replayed) {
    Set<String> all = new TreeSet<>(tags.of(id, replayed.sequenceNr()));
    Object event = replayed.payload();
    if (event instanceof Tagged tagged) {
      event = tagged.payload();
      all.addAll(CollectionConverters.asJava(tagged.tags()));
    }
    return new EntityEvent(
        id,
        new StoredEvent(
            replayed.sequenceNr(),
            replayed.timestamp(),
            replayed.writerUuid(),
            replayed.manifest(),
            List.copyOf(all),
            payloads.write(id, event),
            metadata(id, replayed.metadata())));
  }

  private Optional<SerializedPayload> metadata(String id, Option<Object> value) {
    return OptionConverters.toJava(value).map(it -> payloads.write(id, it));
  }

  @Override
  public ResultCursor<EntityEvent> inOrder(Map<String, Long> after) {
    return ResultCursor.empty();
  }

  @Override
  public Optional<Snapshot> latestSnapshot(String id) {
    return plugins
        .latestSnapshot(id)
        .map(
            selected ->
                new Snapshot(
                    selected.metadata().sequenceNr(),
                    selected.metadata().timestamp(),
                    payloads.write(id, selected.snapshot()),
                    metadata(id, selected.metadata().metadata())));
  }

  @Override
  public boolean storesStateOf(String id) {
    return false;
  }

  @Override
  public Optional<State> state(String id) {
    return Optional.empty();
  }

  @Override
  public void append(List<EntityEvent> events, Map<String, Long> highest) {
    for (EntityEvent one : events) {
      StoredEvent stored = one.event();
      Object event = payloads.read(one.id(), stored.payload());
      plugins.write(
          new PersistentImpl(
              stored.tags().isEmpty() ? event : new Tagged(event, Set.copyOf(stored.tags())),
              stored.sequenceNr(),
              one.id(),
              stored.adapterManifest(), /* deleted= */ false,
              ActorRef.noSender(),
              stored.writer(),
              stored.timestamp(),
              payloads.readMetadata(one.id(), stored.metadata())));
    }
  }

  /**
   * Deletes the events up to a sequence number. Akka's API can raise the highest sequence number only by writing an event, so this method may
   * write an untagged placeholder first. The verification later confirms that it was deleted.
   */
  @Override
  public void deleteTo(String id, long number) {
    if (highest(id) < number) {
      plugins.write(PersistentRepr.apply(/* payload= */ "", number, id, /* manifest= */ "", /* deleted= */ false, ActorRef.noSender(), /* writerUuid= */ ""));
    }
    plugins.delete(id, number);
  }

  @Override
  public void save(String id, Snapshot snapshot) {
    plugins.save(
        new SnapshotMetadata(
            id,
            snapshot.sequenceNr(),
            snapshot.timestamp(),
            payloads.readMetadata(id, snapshot.metadata())),
        payloads.read(id, snapshot.state()));
  }

  @Override
  public void put(String id, State state) {
    throw MigrationErrors.ofSettings(
        "Entity %s has a durable state, which the migration cannot write to %s. Name only the other entities",
        id, name);
  }

  @Override
  public void removeSnapshots(String id) {
    remove(id);
  }

  @Override
  public void remove(String id) {
    throw new IllegalStateException("the migration removes nothing from " + name);
  }
}
