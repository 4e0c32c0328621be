package io.tidemark.entities.internal.query;

import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.LogPosition;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScanPage;
import io.tidemark.internal.entityjournal.ScanRequest;
import io.tidemark.internal.entityjournal.ScannedRecord;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Finds where a query that starts at a point in time begins in each partition of the journal.
 *
 * <p>Timestamps come from the clocks of the writing nodes, so they need not increase along a
 * partition. Dropping every older event could therefore leave a gap in an entity's history.
 * Instead, a partition starts at its first matching record that is not older than the given time,
 * and everything after that record is emitted.
 *
 * <p>Invariant: no record with a timestamp at or after the given time is skipped.
 */
public final class QueryStartTime {
  private final SharedJournalReader reader;
  private final long timeMs;

  public QueryStartTime(SharedJournalReader reader, Instant time) {
    this.reader = reader;
    // Stored timestamps are rounded down, so an event written just after the time must still count.
    this.timeMs = toEpochMilliSaturated(time);
  }

  private static long toEpochMilliSaturated(Instant time) {
    try {
      return time.toEpochMilli();
    } catch (ArithmeticException e) {
      return time.isBefore(Instant.EPOCH) ? Long.MIN_VALUE : Long.MAX_VALUE;
    }
  }

  /**
   * Emits each partition with the position before its first matching record that is not older than
   * the time, or with its end if it has no such record.
   */
  public Source<Pair<Integer, LogPosition>, NotUsed> startPositions(
      ScanFilter filter, Set<Integer> partitions) {
    return Source.from(partitions)
        .flatMapMerge(
            partitions.size(),
            partition -> startPosition(filter, partition).map(it -> Pair.create(partition, it)));
  }

  private Source<LogPosition, NotUsed> startPosition(ScanFilter filter, int partition) {
    // Read the end first, so that the search covers all records before it.
    return Source.completionStage(
            reader.scan(partition, ScanRequest.positionCheck(LogPosition.START)))
        .flatMapConcat(
            page ->
                recordsFromStart(filter, partition)
                    .take(1)
                    .mapAsync(1, this::positionBefore)
                    .orElse(Source.single(page.end())));
  }

  /** Emits the partition's matching records that are not older than the time. */
  private Source<ScanResult, NotUsed> recordsFromStart(ScanFilter filter, int partition) {
    return reader
        .<Pair<ScanResult, Boolean>>read(
            filter.withMinTimestamp(timeMs),
            Map.of(partition, QueryStartPosition.BEGINNING),
            QueryMode.CURRENT,
            () ->
                scanResult ->
                    isBeforeStart(scanResult.record())
                        .thenApply(older -> Pair.create(scanResult, older)))
        .filterNot(Pair::second)
        .map(Pair::first);
  }

  /** Asks the partition for the position of a record, which has the previous record's epoch. */
  private CompletionStage<LogPosition> positionBefore(ScanResult found) {
    var withoutEpoch =
        new LogPosition(found.nextPosition().journal(), found.record().offset(), /* epoch= */ -1);
    return reader
        .scan(found.partition(), ScanRequest.positionCheck(withoutEpoch))
        .thenApply(ScanPage::next);
  }

  /**
   * Returns a test of whether a running query has reached its start, which it may not have yet if
   * the time lies in the future. Pass each record in order, and wait for the result.
   */
  public Function<ScanResult, CompletionStage<Boolean>> newStartDetector() {
    Set<Integer> startedPartitions = ConcurrentHashMap.newKeySet();
    return scanResult -> {
      // A superseded durable state stands for a revision that was written during the query.
      if (startedPartitions.contains(scanResult.partition())
          || scanResult.record().status() == ScannedRecord.Status.REPLACED) {
        return CompletableFuture.completedFuture(true);
      }
      return isBeforeStart(scanResult.record())
          .thenApply(
              older -> {
                if (!older) {
                  startedPartitions.add(scanResult.partition());
                }
                return !older;
              });
    };
  }

  /**
   * Returns whether all of a record's timestamps precede the start time. A record for which a scan
   * returns no timestamp, such as a snapshot, counts as older.
   */
  private CompletionStage<Boolean> isBeforeStart(ScannedRecord record) {
    return reader
        .loadContent(record)
        .thenApply(
            content -> {
              if (content instanceof JournalRecord.Events write) {
                return write.events().stream().allMatch(event -> isBeforeStart(event.timestamp()));
              }
              if (content instanceof JournalRecord.State state) {
                return isBeforeStart(state.timestamp());
              }
              return true;
            });
  }

  private boolean isBeforeStart(long timestampMs) {
    return timestampMs < timeMs;
  }
}
