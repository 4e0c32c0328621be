package io.tidemark.storage;

import akka.NotUsed;
import akka.actor.ExtendedActorSystem;
import akka.persistence.query.EventEnvelope;
import akka.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import akka.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import akka.persistence.query.javadsl.EventsByPersistenceIdQuery;
import akka.persistence.query.javadsl.PersistenceIdsQuery;
import akka.persistence.query.javadsl.ReadJournal;
import akka.stream.javadsl.Source;
import io.tidemark.internal.journal.LocalStorage;
import io.tidemark.internal.journal.PluginSettings;
import io.tidemark.internal.journal.log.SegmentLogRegistry;
import io.tidemark.internal.journal.plugin.EventsByPersistenceIdSource;
import io.tidemark.internal.journal.plugin.JournalEventCodec;
import io.tidemark.internal.journal.plugin.SegmentJournal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The Persistence Query plugin for the local journal. It reads acknowledged events directly from
 * this node's segment files. Deleted events are skipped, and an unreadable event fails the stream.
 *
 * <pre>{@code
 * PersistenceQuery.get(system)
 *     .getReadJournalFor(SegmentReadJournal.Java.class, SegmentReadJournal.IDENTIFIER)
 *     .currentEventsByPersistenceId("cart-17", 0, Long.MAX_VALUE);
 * }</pre>
 */
public final class SegmentReadJournal {
  /** The configuration path, which identifies the plugin in {@code PersistenceQuery}. */
  public static final String IDENTIFIER = PluginSettings.READ_JOURNAL;

  /** Called by Akka when it loads the plugin. Applications use {@code PersistenceQuery} instead. */
  private SegmentReadJournal() {}

  /** The Java API of the queries. */
  public static final class Java
      implements ReadJournal,
          CurrentEventsByPersistenceIdQuery,
          EventsByPersistenceIdQuery,
          CurrentPersistenceIdsQuery,
          PersistenceIdsQuery {
    private final SegmentLogRegistry logs;
    private final JournalEventCodec codec;
    private final Executor blocking;
    private final Duration refreshInterval;

    Java(ExtendedActorSystem system, Duration refreshInterval) {
      LocalStorage storage = LocalStorage.get(system);
      this.logs = storage.logs();
      this.codec = new JournalEventCodec(system, storage.buffers());
      this.blocking = system.dispatchers().lookup(SegmentJournal.BLOCKING);
      this.refreshInterval = refreshInterval;
    }

    @Override
    public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(
        String persistenceId, long fromSequenceNr, long toSequenceNr) {
      return events(persistenceId, fromSequenceNr, toSequenceNr, false);
    }

    /** Completes after the last requested event. Without an upper limit it never completes. */
    @Override
    public Source<EventEnvelope, NotUsed> eventsByPersistenceId(
        String persistenceId, long fromSequenceNr, long toSequenceNr) {
      return events(persistenceId, fromSequenceNr, toSequenceNr, true);
    }

    private Source<EventEnvelope, NotUsed> events(
        String persistenceId, long from, long to, boolean live) {
      return Source.fromGraph(
          new EventsByPersistenceIdSource(
              logs.log(persistenceId), codec, blocking, Math.max(1, from), to, live));
    }

    @Override
    public Source<String, NotUsed> currentPersistenceIds() {
      return Source.completionStage(listed()).mapConcat(ids -> ids);
    }

    /** New persistence IDs appear within the refresh interval. */
    @Override
    public Source<String, NotUsed> persistenceIds() {
      return Source.tick(Duration.ZERO, refreshInterval, NotUsed.getInstance())
          .mapMaterializedValue(cancellable -> NotUsed.getInstance())
          .mapAsync(1, tick -> listed())
          .statefulMapConcat(
              () -> {
                Set<String> seen = new HashSet<>();
                return ids -> ids.stream().filter(seen::add).toList();
              });
    }

    private CompletableFuture<List<String>> listed() {
      return CompletableFuture.supplyAsync(
          () -> {
            try {
              return logs.persistenceIds();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          },
          blocking);
    }
  }

  /** The Scala API of the queries. */
  public static final class Scala
      implements akka.persistence.query.scaladsl.ReadJournal,
          akka.persistence.query.scaladsl.CurrentEventsByPersistenceIdQuery,
          akka.persistence.query.scaladsl.EventsByPersistenceIdQuery,
          akka.persistence.query.scaladsl.CurrentPersistenceIdsQuery,
          akka.persistence.query.scaladsl.PersistenceIdsQuery {
    private final Java java;

    Scala(Java java) {
      this.java = java;
    }

    @Override
    public akka.stream.scaladsl.Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(
        String persistenceId, long fromSequenceNr, long toSequenceNr) {
      return java.currentEventsByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr)
          .asScala();
    }

    @Override
    public akka.stream.scaladsl.Source<EventEnvelope, NotUsed> eventsByPersistenceId(
        String persistenceId, long fromSequenceNr, long toSequenceNr) {
      return java.eventsByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr).asScala();
    }

    @Override
    public akka.stream.scaladsl.Source<String, NotUsed> currentPersistenceIds() {
      return java.currentPersistenceIds().asScala();
    }

    @Override
    public akka.stream.scaladsl.Source<String, NotUsed> persistenceIds() {
      return java.persistenceIds().asScala();
    }
  }
}
