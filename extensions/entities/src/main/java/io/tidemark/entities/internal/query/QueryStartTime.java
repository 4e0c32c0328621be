package io.tidemark.entities.internal.query;

import akka.NotUsed;
import akka.japi.Pair;
import akka.stream.javadsl.Source;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.QueryStartPosition;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.entityjournal.ScannedRecord;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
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
  private final Instant time;

  public QueryStartTime(SharedJournalReader reader, Instant time) {
    this.reader = reader;
    // Stored timestamps are rounded down, so an event written just after the time must still count.
    this.time = time.truncatedTo(ChronoUnit.MILLIS);
  }

  /** Emits the matching records that precede the start, in log order for each partition. */
  public Source<ScanResult, NotUsed> recordsBefore(ScanFilter filter, Set<Integer> partitions) {
    return Source.from(partitions)
        .flatMapMerge(partitions.size(), partition -> recordsBefore(filter, partition));
  }

  private Source<ScanResult, NotUsed> recordsBefore(ScanFilter filter, int partition) {
    return reader
        .<Pair<ScanResult, Boolean>>read(
            filter,
            Map.of(partition, QueryStartPosition.BEGINNING),
            QueryMode.CURRENT,
            () ->
                scanResult ->
                    isBeforeStart(scanResult.record())
                        .thenApply(older -> Pair.create(scanResult, older)))
        .takeWhile(Pair::second)
        .map(Pair::first);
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
    return Instant.ofEpochMilli(timestampMs).isBefore(time);
  }
}
