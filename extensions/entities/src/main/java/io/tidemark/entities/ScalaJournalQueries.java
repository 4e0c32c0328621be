package io.tidemark.entities;

import akka.NotUsed;
import akka.persistence.Persistence;
import akka.persistence.query.EventEnvelope;
import akka.persistence.query.Offset;
import akka.persistence.query.scaladsl.CurrentEventsByPersistenceIdQuery;
import akka.persistence.query.scaladsl.CurrentEventsByTagQuery;
import akka.persistence.query.scaladsl.CurrentPersistenceIdsQuery;
import akka.persistence.query.scaladsl.EventsByPersistenceIdQuery;
import akka.persistence.query.scaladsl.EventsByTagQuery;
import akka.persistence.query.scaladsl.PagedPersistenceIdsQuery;
import akka.persistence.query.scaladsl.PersistenceIdsQuery;
import akka.persistence.query.typed.scaladsl.CurrentEventsBySliceQuery;
import akka.persistence.query.typed.scaladsl.EventTimestampQuery;
import akka.persistence.query.typed.scaladsl.EventsBySliceQuery;
import akka.persistence.query.typed.scaladsl.LoadEventQuery;
import akka.stream.scaladsl.Source;
import io.tidemark.internal.dispatch.FailureCauses;
import java.time.Instant;
import java.util.concurrent.CompletionStage;
import scala.Option;
import scala.collection.immutable.Range;
import scala.collection.immutable.Seq;
import scala.concurrent.Future;
import scala.jdk.javaapi.OptionConverters;

/**
 * Adapts {@link JournalQueries}, the replicated journal's persistence queries such as {@code
 * eventsByTag}, to Akka's Scala interfaces.
 */
class ScalaJournalQueries
    implements CurrentEventsByPersistenceIdQuery,
        EventsByPersistenceIdQuery,
        CurrentEventsByTagQuery,
        EventsByTagQuery,
        CurrentEventsBySliceQuery,
        EventsBySliceQuery,
        CurrentPersistenceIdsQuery,
        PersistenceIdsQuery,
        PagedPersistenceIdsQuery,
        EventTimestampQuery,
        LoadEventQuery {
  final JournalQueries queries;
  private final Persistence persistence;

  ScalaJournalQueries(JournalQueries queries, Persistence persistence) {
    this.queries = queries;
    this.persistence = persistence;
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByPersistenceId(
      String id, long from, long to) {
    return queries.currentEventsByPersistenceId(id, from, to).asScala();
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByPersistenceId(String id, long from, long to) {
    return queries.eventsByPersistenceId(id, from, to).asScala();
  }

  @Override
  public Source<EventEnvelope, NotUsed> currentEventsByTag(String tag, Offset offset) {
    return queries.currentEventsByTag(tag, offset).asScala();
  }

  @Override
  public Source<EventEnvelope, NotUsed> eventsByTag(String tag, Offset offset) {
    return queries.eventsByTag(tag, offset).asScala();
  }

  @Override
  public <E> Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed> currentEventsBySlices(
      String entityType, int min, int max, Offset offset) {
    return queries.<E>currentEventsBySlices(entityType, min, max, offset).asScala();
  }

  @Override
  public <E> Source<akka.persistence.query.typed.EventEnvelope<E>, NotUsed> eventsBySlices(
      String entityType, int min, int max, Offset offset) {
    return queries.<E>eventsBySlices(entityType, min, max, offset).asScala();
  }

  @Override
  public int sliceForPersistenceId(String persistenceId) {
    return queries.sliceForPersistenceId(persistenceId);
  }

  @Override
  public Seq<Range> sliceRanges(int numberOfRanges) {
    return persistence.sliceRanges(numberOfRanges);
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds() {
    return queries.currentPersistenceIds().asScala();
  }

  @Override
  public Source<String, NotUsed> currentPersistenceIds(Option<String> afterId, long limit) {
    return queries.currentPersistenceIds(OptionConverters.toJava(afterId), limit).asScala();
  }

  @Override
  public Source<String, NotUsed> persistenceIds() {
    return queries.persistenceIds().asScala();
  }

  @Override
  public Future<Option<Instant>> timestampOf(String id, long sequenceNr) {
    return future(queries.timestampOf(id, sequenceNr).thenApply(OptionConverters::toScala));
  }

  @Override
  public <E> Future<akka.persistence.query.typed.EventEnvelope<E>> loadEnvelope(
      String id, long sequenceNr) {
    return future(queries.<E>loadEnvelope(id, sequenceNr));
  }

  /** Converts a stage to a Scala future, unwrapping the cause of a failure. */
  static <T> Future<T> future(CompletionStage<T> stage) {
    scala.concurrent.Promise<T> result = scala.concurrent.Promise.apply();
    stage.handle(
        (value, failure) ->
            failure == null ? result.success(value) : result.failure(FailureCauses.cause(failure)));
    return result.future();
  }
}
