package io.tidemark.entities.internal.journal;

import akka.persistence.Persistence;
import akka.persistence.journal.EventAdapters;
import akka.persistence.journal.EventSeq;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import io.tidemark.cluster.internal.journal.StoredEvent;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.cluster.internal.journal.store.SnapshotStore;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** Turns stored events into those of the application, through the journal's event adapters. */
public final class EventEnvelopeFactory {
  // <!-- akka -->
  /** Those of Akka 2.6 have none. */
  private static final boolean HAS_TAGS =
      Stream.of(EventEnvelope.class.getMethods()).anyMatch(it -> it.getName().equals("tags"));

  // <!-- /akka -->

  private final PayloadSerialization payloads;
  private final EventAdapters adapters;

  public EventEnvelopeFactory(JournalStores stores) {
    this.payloads = new PayloadSerialization(stores.system());
    this.adapters = Persistence.get(stores.system()).adaptersFor(stores.journalPluginId());
  }

  /** An adapter may make any number of events from one. Each still needs its offset. */
  @SuppressWarnings("unchecked")
  public <E> List<Function<Offset, EventEnvelope<E>>> of(StreamId id, StoredEvent stored) {
    String entity = id.persistenceId();
    Object event = payloads.read(entity, stored.payload());
    Option<Object> metadata = payloads.readMetadata(entity, stored.metadata());
    var adapted = adapt(entity, event, stored);
    return CollectionConverters.asJava(adapted.events()).stream()
        .<Function<Offset, EventEnvelope<E>>>map(
            it -> offset -> envelope(id, stored, (E) it, metadata, offset))
        .toList();
  }

  /** In a stream, an {@link Error} would end the JVM. */
  private EventSeq adapt(String entity, Object event, StoredEvent stored) {
    try {
      return adapters.get(event.getClass()).fromJournal(event, stored.adapterManifest());
    } catch (Error e) {
      throw new JournalException(
          ErrorCode.HANDLER_FAILED,
          "Entity %s: the event adapter fails at event %s. The record is intact; fix the adapter (%s)"
              .formatted(entity, stored.sequenceNr(), e),
          e);
    }
  }

  /** A snapshot in the place of the events up to it. */
  @SuppressWarnings("unchecked")
  public <S, E> Function<Offset, EventEnvelope<E>> of(
      StreamId id, SnapshotStore.Snapshot snapshot, Function<S, E> transform) {
    E event = transform.apply((S) payloads.read(id.persistenceId(), snapshot.state()));
    StoredEvent stored =
        new StoredEvent(
            snapshot.sequenceNr(),
            snapshot.timestamp(),
            "",
            "",
            List.of(),
            snapshot.state(),
            Optional.empty());
    return offset -> envelope(id, stored, event, Option.empty(), offset);
  }

  private static <E> EventEnvelope<E> envelope(
      StreamId id, StoredEvent stored, E event, Option<Object> metadata, Offset offset) {
    // <!-- akka -->
    if (HAS_TAGS) {
      return new EventEnvelope<>(
          offset,
          id.persistenceId(),
          stored.sequenceNr(),
          Option.apply(event),
          stored.timestamp(),
          metadata,
          id.entityType(),
          id.slice(),
          false,
          "",
          CollectionConverters.asScala(stored.tags()).<String>toSet());
    }
    // <!-- /akka -->
    return new EventEnvelope<>(
        offset,
        id.persistenceId(),
        stored.sequenceNr(),
        Option.apply(event),
        stored.timestamp(),
        metadata,
        id.entityType(),
        id.slice());
  }

  /** With the sequence number as the offset. */
  public <E> List<EventEnvelope<E>> numbered(StreamId id, StoredEvent stored) {
    Offset offset = Offset.sequence(stored.sequenceNr());
    return this.<E>of(id, stored).stream().map(it -> it.apply(offset)).toList();
  }
}
