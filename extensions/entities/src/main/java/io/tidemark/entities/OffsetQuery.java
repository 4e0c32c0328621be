package io.tidemark.entities;

import static java.util.Objects.requireNonNull;

import akka.NotUsed;
import akka.persistence.query.Offset;
import akka.persistence.query.TimestampOffset;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.query.DeletionBaselines;
import io.tidemark.entities.internal.query.JournalSources;
import io.tidemark.entities.internal.query.MissedEventsCheck;
import io.tidemark.entities.internal.query.QueryStartTime;
import io.tidemark.entities.internal.reader.PageCheck;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.StreamId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * Builds the stream for a persistence query by tag or by slices, and gives each element the {@link
 * JournalOffset} from which the query can resume.
 *
 * <p>One record in the log can yield several elements, for example all events of a {@code
 * persistAll}. An offset therefore also counts the elements already emitted from the last record,
 * and a resumed query skips exactly those.
 */
record OffsetQuery(JournalStores stores, ScanFilter filter, Offset startOffset, QueryMode mode) {
  /**
   * Converts a record into elements. An element must have the same index whenever the record is
   * read, because offsets refer to it. Null marks an element that is not emitted.
   */
  interface RecordConverter<T> {
    /**
     * Returns a function for each of the record's elements, which builds the element from its
     * offset.
     */
    CompletionStage<List<Function<Offset, T>>> convert(ScanResult scanResult);
  }

  /**
   * Returns the query's stream.
   *
   * @param converterFactory creates a converter for each materialization
   */
  <T> Source<T, NotUsed> source(Supplier<RecordConverter<T>> converterFactory) {
    Optional<QueryStartTime> startTime = startTimeOf(startOffset);
    if (startTime.isEmpty()) {
      // The caller learns of an unusable offset at once, even if the stream has to be deferred.
      JournalOffset.requireUsable(startOffset, filter.minSlice(), filter.maxSlice());
    }
    return new JournalSources(stores)
        .whenReadable(
            mode,
            () ->
                startTime
                    .map(time -> sourceFromTime(time, converterFactory))
                    .orElseGet(() -> sourceFromOffset(startOf(startOffset), converterFactory)));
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
    return JournalOffset.startOf(
        offset, stores.requireJournal(), filter.minSlice(), filter.maxSlice());
  }

  /**
   * Returns the stream of a query that starts at a point in time. It finds the start in all
   * partitions before it emits anything. Otherwise, a query that resumed from the first element's
   * offset would emit the old events of the other partitions.
   */
  private <T> Source<T, NotUsed> sourceFromTime(
      QueryStartTime time, Supplier<RecordConverter<T>> converterFactory) {
    return findOffsetAt(time)
        .flatMapConcat(
            start ->
                sourceFromOffset(start, () -> skipUntilStartTime(time, converterFactory.get())));
  }

  /** Emits the offset that follows the records before the start time in each partition. */
  private Source<JournalOffset, NotUsed> findOffsetAt(QueryStartTime time) {
    JournalOffset beginning = startOf(Offset.noOffset());
    return time.startPositions(filter, beginning.startPositions().keySet())
        .fold(beginning, (start, found) -> start.withPosition(found.first(), found.second(), 0));
  }

  /**
   * Wraps a converter so that it yields no elements for a partition until a record reaches the
   * start time, which may lie in the future.
   */
  private static <T> RecordConverter<T> skipUntilStartTime(
      QueryStartTime time, RecordConverter<T> converter) {
    Function<ScanResult, CompletionStage<Boolean>> hasStarted = time.newStartDetector();
    return scanResult ->
        hasStarted
            .apply(scanResult)
            .thenCompose(
                started ->
                    started
                        ? converter.convert(scanResult)
                        : CompletableFuture.completedFuture(List.of()));
  }

  private <T> Source<T, NotUsed> sourceFromOffset(
      JournalOffset start, Supplier<RecordConverter<T>> converterFactory) {
    if (filter.terms().getFirst().kind() == StreamId.Kind.STATE) {
      // Compaction keeps the latest revision of a durable state, so no change can be missed.
      return read(
          start,
          _ -> PageCheck.NONE,
          () -> DeletionBaselines.start(stores, filter, Map.of()),
          converterFactory);
    }
    Map<Integer, Long> initial = new HashMap<>(start.baselines());
    if (!(startOffset instanceof JournalOffset)) {
      start.startPositions().keySet().forEach(it -> initial.put(it, DeletionBaselines.UNKNOWN));
    }
    return read(
        start,
        partition ->
            new MissedEventsCheck(
                stores, partition, filter, mode, initial.getOrDefault(partition, 0L)),
        () -> DeletionBaselines.start(stores, filter, initial),
        converterFactory);
  }

  private <T> Source<T, NotUsed> read(
      JournalOffset start,
      IntFunction<PageCheck> newPageCheck,
      Supplier<DeletionBaselines> baselinesFactory,
      Supplier<RecordConverter<T>> converterFactory) {
    return SharedJournalReader.of(stores)
        .readElements(
            filter,
            start.startPositions(),
            mode,
            newPageCheck,
            () -> {
              RecordConverter<T> converter = converterFactory.get();
              DeletionBaselines deletions = baselinesFactory.get();
              AtomicReference<JournalOffset> position = new AtomicReference<>(start);
              return scanResult ->
                  converter
                      .convert(scanResult)
                      .thenCombine(
                          deletions.current(),
                          (elementFactories, baselines) -> {
                            JournalOffset previous =
                                requireNonNull(position.get()).withBaselines(baselines);
                            position.set(
                                previous.withPosition(
                                    scanResult.partition(), scanResult.nextPosition(), 0));
                            return buildElements(elementFactories, scanResult, previous);
                          });
            });
  }

  /**
   * Builds the elements of one record, each with the offset from which the query resumes after it.
   * Elements that were emitted before the query resumed are skipped.
   *
   * @param previousOffset the query's offset before this record
   */
  private <T> List<T> buildElements(
      List<Function<Offset, T>> elementFactories,
      ScanResult scanResult,
      JournalOffset previousOffset) {
    List<T> elements = new ArrayList<>();
    int partition = scanResult.partition();
    LogPosition next = scanResult.nextPosition();
    for (int i = previousOffset.emittedElements(partition, next);
        i < elementFactories.size();
        i++) {
      if (elementFactories.get(i) != null) {
        // The last element completes the record, so a resumed query need not read it again.
        int emittedElements = i + 1 == elementFactories.size() ? 0 : i + 1;
        JournalOffset offset = previousOffset.withPosition(partition, next, emittedElements);
        elements.add(elementFactories.get(i).apply(offset));
      }
    }
    return elements;
  }
}
