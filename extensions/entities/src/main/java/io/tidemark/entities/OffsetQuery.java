package io.tidemark.entities;

import akka.NotUsed;
import akka.persistence.query.Offset;
import akka.persistence.query.TimestampOffset;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.projection.ObservedElement;
import io.tidemark.entities.internal.projection.QueryObserver;
import io.tidemark.entities.internal.query.QueryStartTime;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.projection.ProjectionSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Builds the stream for a persistence query by tag or by slices, and gives each element the {@link
 * JournalOffset} from which the query can resume.
 *
 * <p>One record in the log can yield several elements, for example all events of a {@code
 * persistAll}. An offset therefore also counts the elements already emitted from the last record,
 * and a resumed query skips exactly those.
 */
record OffsetQuery(JournalStores stores, ScanFilter filter, Offset from, QueryMode mode) {
  /**
   * Converts a record into elements. An element must have the same index whenever the record is
   * read, because offsets refer to it. Null marks an element that is not emitted.
   */
  interface Elements<T> {
    /** Returns a function for each of the record's elements, which builds the element from its offset. */
    CompletionStage<List<Function<Offset, T>>> of(ScanResult found);
  }

  /**
   * Returns the query's stream. If a live query feeds a projection whose offsets Tidemark stores, it also reports its progress to that projection's {@link QueryObserver}.
   *
   * @param elements creates a converter for each materialization
   */
  <T> Source<T, NotUsed> source(Supplier<Elements<T>> elements) {
    Source<T, NotUsed> plain =
        startTimeOf(from)
            .map(time -> sourceAt(time, elements))
            .orElseGet(() -> sourceFrom(startOf(from), elements));
    if (mode != QueryMode.LIVE) {
      return plain;
    }
    return Source.<T, NotUsed>fromMaterializer(
            (materializer, attributes) ->
                attributes
                    .getAttribute(QueryObserver.class)
                    .filter(observer -> observer.attach(description()))
                    .map(observer -> observedSource(observer, elements))
                    .orElse(plain))
        .mapMaterializedValue(started -> NotUsed.getInstance());
  }

  /** Describes what this query selects, in the form that is stored with a projection's offsets. */
  private ProjectionSource.Query description() {
    return new ProjectionSource.Query(
        stores.journal(), filter.terms().get(0), filter.minSlice(), filter.maxSlice());
  }

  /** Returns the source for a projection whose offsets Tidemark stores. */
  private <T> Source<T, NotUsed> observedSource(
      QueryObserver observer, Supplier<Elements<T>> elements) {
    Supplier<Elements<ObservedElement<T>>> observed =
        () -> {
          Elements<T> converter = elements.get();
          return found -> converter.of(found).thenApply(ObservedElement::of);
        };
    return Source.completionStage(observer.start(stores, description(), from, this::resolve))
        .flatMapConcat(start -> sourceFrom(startOf(start), observed))
        .mapConcat(element -> element.reportTo(observer));
  }

  /** Translates any offset that the query accepts into a {@link JournalOffset}. For a timestamp, this scans the journal. */
  private CompletionStage<Offset> resolve(Offset offset) {
    return startTimeOf(offset)
        .map(this::offsetAt)
        .orElseGet(() -> Source.single(startOf(offset)))
        .<Offset>map(start -> start)
        .runWith(ForeignStages.detachSink(Sink.head()), stores.system());
  }

  /** Returns the point in time at which the query starts, if the offset is a plain timestamp. */
  private Optional<QueryStartTime> startTimeOf(Offset start) {
    // An offset that lists events as seen was stored by a projection of another journal. Its time
    // does not say which events are still missing, so startOf rejects it.
    if (start instanceof TimestampOffset offset && offset.seen().isEmpty()) {
      return Optional.of(new QueryStartTime(SharedJournalReader.of(stores), offset.timestamp()));
    }
    return Optional.empty();
  }

  private JournalOffset startOf(Offset offset) {
    return JournalOffset.startOf(offset, stores.journal(), filter.minSlice(), filter.maxSlice());
  }

  /** Returns the stream of a query that starts at a point in time. It finds the start in all partitions before it emits anything. Otherwise, a query that resumed from the first element's offset would emit the old events of the other partitions. */
  private <T> Source<T, NotUsed> sourceAt(QueryStartTime time, Supplier<Elements<T>> elements) {
    return offsetAt(time)
        .flatMapConcat(start -> sourceFrom(start, () -> onceStarted(time, elements.get())));
  }

  /** Scans past the records that precede the start time in each partition, and emits the resulting offset. */
  private Source<JournalOffset, NotUsed> offsetAt(QueryStartTime time) {
    JournalOffset beginning = startOf(Offset.noOffset());
    return time.recordsBefore(filter, beginning.starts().keySet())
        .fold(beginning, (start, older) -> start.with(older.partition(), older.after(), 0));
  }

  /** Wraps a converter so that it yields no elements for a partition until a record reaches the start time, which may lie in the future. */
  private static <T> Elements<T> onceStarted(QueryStartTime time, Elements<T> elements) {
    Function<ScanResult, CompletionStage<Boolean>> hasStarted = time.newStartDetector();
    return found ->
        hasStarted
            .apply(found)
            .thenCompose(
                started ->
                    started ? elements.of(found) : CompletableFuture.completedFuture(List.of()));
  }

  private <T> Source<T, NotUsed> sourceFrom(JournalOffset start, Supplier<Elements<T>> elements) {
    return SharedJournalReader.of(stores)
        .elements(
            filter,
            start.starts(),
            mode,
            () -> {
              Elements<T> converter = elements.get();
              AtomicReference<JournalOffset> position = new AtomicReference<>(start);
              return found ->
                  converter
                      .of(found)
                      .thenApply(
                          all ->
                              withOffsets(
                                  all,
                                  found,
                                  position.getAndUpdate(
                                      previous ->
                                          previous.with(found.partition(), found.after(), 0))));
            });
  }

  /**
   * Builds the elements of one record, each with the offset from which the query resumes after it. Elements that were emitted before the query resumed are skipped.
   *
   * @param before the query's offset before this record
   */
  private static <T> List<T> withOffsets(
      List<Function<Offset, T>> all, ScanResult found, JournalOffset before) {
    List<T> fresh = new ArrayList<>();
    for (int i = before.emitted(found.partition(), found.after()); i < all.size(); i++) {
      if (all.get(i) != null) {
        // The last element completes the record, so a resumed query need not read it again.
int emitted = i + 1 == all.size() ? 0 : i + 1;
        fresh.add(all.get(i).apply(before.with(found.partition(), found.after(), emitted)));
      }
    }
    return fresh;
  }
}
