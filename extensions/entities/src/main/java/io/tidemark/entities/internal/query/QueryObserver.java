package io.tidemark.entities.internal.query;

import akka.persistence.query.Offset;
import akka.stream.Attributes;
import akka.stream.javadsl.Flow;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.projection.ProjectionSource.Query;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Lets a projection's offset store take part in the query that feeds the projection.
 *
 * <p>Akka's source providers hide their query, but the offset store must know it, in order to keep
 * an offset for each partition and to measure the lag. The store therefore adds this stream
 * attribute to the provider's source, where a query by tag or by slices finds it when it is
 * materialized. All offsets that the query passes to this interface are {@code JournalOffset}s.
 */
public interface QueryObserver extends Attributes.Attribute {
  /**
   * Offers a query to the observer, and returns whether the observer follows it. If not, the query
   * calls no other method.
   */
  boolean attach();

  /** Reports a query by persistence ID, whose progress no observer can follow. */
  void noteEntityQuery();

  /** Returns the name of the projection, under which the query reads the journal. */
  String projectionName();

  /**
   * Returns the {@code JournalOffset} at which the query begins.
   *
   * @param requested the offset that the source provider has passed to the query
   * @param resolve translates any offset that the query accepts into a {@code JournalOffset}
   */
  CompletionStage<Offset> determineStartOffset(
      JournalStores journal,
      Query query,
      Offset requested,
      Function<Offset, CompletionStage<Offset>> resolve);

  /**
   * Returns the last stage of the query, which notes how far the query has come and removes the
   * placeholders. The observer can also fail the query there.
   */
  <T> Flow<ObservedElement<T>, T, ?> observeElements();
}
