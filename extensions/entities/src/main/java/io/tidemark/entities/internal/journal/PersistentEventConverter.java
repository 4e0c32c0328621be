package io.tidemark.entities.internal.journal;

import akka.actor.ActorRef;
import akka.persistence.PersistentRepr;
import akka.persistence.PersistentRepr$;
import akka.persistence.journal.EventAdapter;
import akka.persistence.journal.EventAdapters;
import akka.persistence.journal.IdentityEventAdapter$;
import akka.persistence.journal.NoopWriteEventAdapter;
import akka.persistence.journal.Tagged;
import io.tidemark.internal.entityjournal.StoredEvent;
import java.util.List;
import java.util.concurrent.CompletionStage;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Converts between Akka's {@code PersistentRepr} and the serialized events in the replicated
 * journal. It extracts tags and applies the event adapters, which the journal plugin must do itself
 * because it does not extend {@code AsyncWriteJournal}.
 */
record PersistentEventConverter(PayloadSerialization payloads, EventAdapters adapters) {
  /**
   * Applies the event adapter to an event that is being persisted, extracts its tags, and
   * serializes it.
   */
  CompletionStage<StoredEvent> toStoredEvent(PersistentRepr repr) {
    EventAdapter adapter = adapters.get(repr.payload().getClass());
    boolean hasWriteAdapter =
        !(adapter instanceof IdentityEventAdapter$ || adapter instanceof NoopWriteEventAdapter);
    Object event = hasWriteAdapter ? adapter.toJournal(repr.payload()) : repr.payload();
    String manifest = hasWriteAdapter ? adapter.manifest(repr.payload()) : repr.manifest();
    List<String> tags =
        event instanceof Tagged tagged
            ? List.copyOf(CollectionConverters.asJava(tagged.tags()))
            : List.of();
    var metadata = payloads.serializeMetadata(repr.persistenceId(), repr.metadata());
    long timestamp = repr.timestamp() == 0 ? System.currentTimeMillis() : repr.timestamp();
    return payloads
        .serializeAsync(
            repr.persistenceId(), event instanceof Tagged tagged ? tagged.payload() : event)
        .thenApply(
            payload ->
                new StoredEvent(
                    repr.sequenceNr(),
                    timestamp,
                    repr.writerUuid(),
                    manifest,
                    tags,
                    payload,
                    metadata));
  }

  /** Deserializes a stored event and applies its adapter, which may yield any number of events. */
  CompletionStage<List<PersistentRepr>> toReplayedEvents(String persistenceId, StoredEvent stored) {
    var metadata = payloads.deserializeMetadata(persistenceId, stored.metadata());
    return payloads
        .deserializeAsync(persistenceId, stored.payload())
        .thenApply(
            event -> {
              PersistentRepr repr =
                  PersistentRepr$.MODULE$
                      .apply(
                          event,
                          stored.sequenceNr(),
                          persistenceId,
                          stored.adapterManifest(),
                          false,
                          ActorRef.noSender(),
                          stored.writer())
                      .withTimestamp(stored.timestamp());
              PersistentRepr complete =
                  metadata.isDefined() ? repr.withMetadata(metadata.get()) : repr;
              var adapted =
                  adapters.get(event.getClass()).fromJournal(event, stored.adapterManifest());
              return CollectionConverters.asJava(adapted.events()).stream()
                  .map(complete::withPayload)
                  .toList();
            });
  }
}
