package io.tidemark.entities.internal.journal;

import akka.actor.typed.ActorSystem;
import akka.persistence.Persistence;
import akka.persistence.journal.EventAdapters;
import akka.persistence.journal.EventSeq;
import akka.persistence.query.Offset;
import akka.persistence.query.typed.EventEnvelope;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.entityjournal.StoredEvent;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.store.SnapshotStore;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Builds the {@code EventEnvelope}s that persistence queries give to the application. It
 * deserializes each stored event and applies the event adapters from the journal's configuration,
 * as a recovery does. An adapter that a typed behavior defines in its code is not applied.
 */
public final class EventEnvelopeFactory {
  // <!-- not pekko 1 -->
  /** Whether envelopes can carry tags, which they cannot in older versions of Akka. */
  private static final boolean HAS_TAGS =
      Stream.of(EventEnvelope.class.getMethods()).anyMatch(it -> it.getName().equals("tags"));

  // <!-- /not pekko 1 -->

  private final PayloadSerialization payloads;
  private final EventAdapters adapters;

  public EventEnvelopeFactory(ActorSystem<?> system, JournalPluginSettings plugin) {
    this.payloads = new PayloadSerialization(system);
    this.adapters = Persistence.get(system).adaptersFor(plugin.writePluginId());
  }

  /**
   * Deserializes a stored event and applies its event adapter. For each resulting event, it returns
   * a function that builds the envelope from the query's offset.
   */
  @SuppressWarnings("unchecked")
  public <E> List<Function<Offset, EventEnvelope<E>>> forEvent(
      StreamId streamId, StoredEvent stored) {
    String persistenceId = streamId.persistenceId();
    Object event = payloads.deserialize(persistenceId, stored.payload());
    Option<Object> metadata = payloads.deserializeMetadata(persistenceId, stored.metadata());
    var adapted = applyEventAdapter(persistenceId, event, stored);
    return CollectionConverters.asJava(adapted.events()).stream()
        .<Function<Offset, EventEnvelope<E>>>map(
            adaptedEvent ->
                offset -> newEnvelope(streamId, stored, (E) adaptedEvent, metadata, offset))
        .toList();
  }

  /**
   * Applies the event adapter to a deserialized event. An {@link Error} from the adapter is wrapped
   * in an exception, because Akka would exit the JVM if a stream threw it.
   */
  private EventSeq applyEventAdapter(String persistenceId, Object event, StoredEvent stored) {
    try {
      return adapters.get(event.getClass()).fromJournal(event, stored.adapterManifest());
    } catch (Error e) {
      throw new JournalException(
          ErrorCode.HANDLER_FAILED,
          "Entity %s: the event adapter fails at event %s. The record is intact; fix the adapter (%s)"
              .formatted(persistenceId, stored.sequenceNr(), e),
          e);
    }
  }

  /** Presents a snapshot as one event, which replaces all events up to its sequence number. */
  @SuppressWarnings("unchecked")
  public <S, E> Function<Offset, EventEnvelope<E>> forSnapshot(
      StreamId streamId, SnapshotStore.Snapshot snapshot, Function<S, E> transform) {
    E event = transform.apply((S) payloads.deserialize(streamId.persistenceId(), snapshot.state()));
    StoredEvent stored =
        new StoredEvent(
            snapshot.sequenceNr(),
            snapshot.timestamp(),
            "",
            "",
            List.of(),
            snapshot.state(),
            Optional.empty());
    return offset -> newEnvelope(streamId, stored, event, Option.empty(), offset);
  }

  private static <E> EventEnvelope<E> newEnvelope(
      StreamId streamId, StoredEvent stored, E event, Option<Object> metadata, Offset offset) {
    // <!-- not pekko 1 -->
    if (HAS_TAGS) {
      return new EventEnvelope<>(
          offset,
          streamId.persistenceId(),
          stored.sequenceNr(),
          Option.apply(event),
          stored.timestamp(),
          metadata,
          streamId.entityType(),
          streamId.slice(),
          false,
          "",
          CollectionConverters.asScala(stored.tags()).<String>toSet());
    }
    // <!-- /not pekko 1 -->
    return new EventEnvelope<>(
        offset,
        streamId.persistenceId(),
        stored.sequenceNr(),
        Option.apply(event),
        stored.timestamp(),
        metadata,
        streamId.entityType(),
        streamId.slice());
  }

  /**
   * Returns the envelopes for a stored event, with the event's sequence number as their offset. An
   * event adapter can make any number of envelopes out of one event.
   */
  public <E> List<EventEnvelope<E>> withSequenceOffset(StreamId streamId, StoredEvent stored) {
    Offset offset = Offset.sequence(stored.sequenceNr());
    return this.<E>forEvent(streamId, stored).stream().map(it -> it.apply(offset)).toList();
  }
}
