package io.tidemark.migration.internal.journal;

import akka.actor.ActorRef;
import akka.persistence.PersistentRepr;
import akka.persistence.PersistentRepr$;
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
  private final Supplier<EventTagIndex> tagIndexLoader;
  private volatile EventTagIndex tagIndex;

  public GenericPluginJournal(
      String name,
      PersistencePluginClient plugins,
      PayloadSerialization payloads,
      Set<String> ids,
      Supplier<EventTagIndex> tagIndexLoader) {
    if (plugins.hasEventAdapters()) {
      throw MigrationErrors.invalidSettings(
          "The event adapters of %s would change the copied events. Remove them from the settings for the migration",
          name);
    }
    this.name = name;
    this.plugins = plugins;
    this.payloads = payloads;
    this.ids = ids;
    this.tagIndexLoader = tagIndexLoader;
    reloadTags();
  }

  /**
   * Rebuilds the tag index, so that it includes the events that were written since it was last
   * built.
   */
  public void reloadTags() {
    tagIndex = tagIndexLoader.get();
  }

  @Override
  public Set<Characteristic> characteristics() {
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
  public Map<String, EntityFingerprint> readFingerprints() {
    Map<String, EntityFingerprint> fingerprints = new HashMap<>();
    for (String persistenceId : ids) {
      long highestSequenceNr = readHighestSequenceNr(persistenceId);
      EntityFingerprint events =
          new EntityFingerprint(
              highestSequenceNr,
              EntityFingerprint.UNKNOWN,
              readDeletedTo(persistenceId, highestSequenceNr),
              0);
      fingerprints.put(
          persistenceId,
          plugins
              .loadLatestSnapshot(persistenceId)
              .map(SelectedSnapshot::metadata)
              .map(it -> events.withSnapshotOrState(it.sequenceNr(), it.timestamp()))
              .orElse(events));
    }
    return fingerprints;
  }

  @Override
  public boolean hasOnlyCopies(Set<String> persistenceIds) {
    return false;
  }

  @Override
  public long readHighestSequenceNr(String persistenceId) {
    return plugins.readHighestSequenceNr(persistenceId);
  }

  /**
   * Replays events in ranges of sequence numbers. Paging by a replay's maximum count would be
   * unreliable, because plugins disagree on what it counts.
   */
  @Override
  public ResultCursor<EntityEvent> readEvents(
      String persistenceId, long fromSequenceNr, long toSequenceNr) {
    long[] nextSequenceNr = {fromSequenceNr};
    return ResultCursor.flatten(
        () -> {
          if (nextSequenceNr[0] > toSequenceNr) {
            return null;
          }
          List<EntityEvent> page = new ArrayList<>();
          long lastSequenceNr = Math.min(toSequenceNr, nextSequenceNr[0] + PAGE_EVENTS - 1);
          plugins.replay(
              persistenceId,
              nextSequenceNr[0],
              lastSequenceNr,
              PAGE_EVENTS,
              it -> page.add(serializeEvent(persistenceId, it)));
          nextSequenceNr[0] = lastSequenceNr + 1;
          return page;
        });
  }

  private EntityEvent serializeEvent(String persistenceId, PersistentRepr replayed) {
    Set<String> eventTags = new TreeSet<>(tagIndex.tagsOf(persistenceId, replayed.sequenceNr()));
    Object event = replayed.payload();
    if (event instanceof Tagged tagged) {
      event = tagged.payload();
      eventTags.addAll(CollectionConverters.asJava(tagged.tags()));
    }
    return new EntityEvent(
        persistenceId,
        new StoredEvent(
            replayed.sequenceNr(),
            replayed.timestamp(),
            replayed.writerUuid(),
            replayed.manifest(),
            List.copyOf(eventTags),
            payloads.serialize(persistenceId, event),
            serializeMetadata(persistenceId, replayed.metadata())));
  }

  private Optional<SerializedPayload> serializeMetadata(
      String persistenceId, Option<Object> value) {
    return OptionConverters.toJava(value).map(it -> payloads.serialize(persistenceId, it));
  }

  @Override
  public ResultCursor<EntityEvent> readEventsInGlobalOrder(Map<String, Long> afterSequenceNrs) {
    return ResultCursor.empty();
  }

  @Override
  public Optional<Snapshot> readLatestSnapshot(String persistenceId) {
    return plugins
        .loadLatestSnapshot(persistenceId)
        .map(
            selected ->
                new Snapshot(
                    selected.metadata().sequenceNr(),
                    selected.metadata().timestamp(),
                    payloads.serialize(persistenceId, selected.snapshot()),
                    serializeMetadata(persistenceId, selected.metadata().metadata())));
  }

  @Override
  public boolean canStoreStateOf(String persistenceId) {
    return false;
  }

  @Override
  public Optional<State> readState(String persistenceId) {
    return Optional.empty();
  }

  @Override
  public void append(List<EntityEvent> events, Map<String, Long> previousSequenceNrs) {
    for (EntityEvent entityEvent : events) {
      StoredEvent stored = entityEvent.event();
      Object event = payloads.deserialize(entityEvent.persistenceId(), stored.payload());
      PersistentRepr repr =
          PersistentRepr$.MODULE$
              .apply(
                  stored.tags().isEmpty() ? event : new Tagged(event, Set.copyOf(stored.tags())),
                  stored.sequenceNr(),
                  entityEvent.persistenceId(),
                  stored.adapterManifest(),
                  /* deleted= */ false,
                  ActorRef.noSender(),
                  stored.writer())
              .withTimestamp(stored.timestamp());
      var metadata = payloads.deserializeMetadata(entityEvent.persistenceId(), stored.metadata());
      plugins.write(metadata.isDefined() ? repr.withMetadata(metadata.get()) : repr);
    }
  }

  /**
   * Deletes the events up to a sequence number. Akka's API can raise the highest sequence number
   * only by writing an event, so this method may write an untagged placeholder first. The
   * verification later confirms that it was deleted.
   */
  @Override
  public void deleteEventsTo(String persistenceId, long toSequenceNr) {
    if (readHighestSequenceNr(persistenceId) < toSequenceNr) {
      plugins.write(
          PersistentRepr.apply(
              /* payload= */ "",
              toSequenceNr,
              persistenceId,
              /* manifest= */ "",
              /* deleted= */ false,
              ActorRef.noSender(),
              /* writerUuid= */ ""));
    }
    plugins.deleteEventsTo(persistenceId, toSequenceNr);
  }

  @Override
  public void saveSnapshot(String persistenceId, Snapshot snapshot) {
    plugins.saveSnapshot(
        new SnapshotMetadata(
            persistenceId,
            snapshot.sequenceNr(),
            snapshot.timestamp(),
            payloads.deserializeMetadata(persistenceId, snapshot.metadata())),
        payloads.deserialize(persistenceId, snapshot.state()));
  }

  @Override
  public void saveState(String persistenceId, State state) {
    throw MigrationErrors.invalidSettings(
        "Entity %s has a durable state, which the migration cannot write to %s. Name only the other entities",
        persistenceId, name);
  }

  @Override
  public void removeSnapshots(String persistenceId) {
    removeEntity(persistenceId);
  }

  @Override
  public void removeEntity(String persistenceId) {
    throw new IllegalStateException("the migration removes nothing from " + name);
  }
}
