package io.tidemark.entities.internal.query;

import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.QueryMode;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import io.tidemark.internal.entityjournal.JournalRecord;
import io.tidemark.internal.entityjournal.ScannedRecord;
import io.tidemark.internal.entityjournal.StreamId;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Chooses the revisions that one running query for durable state changes emits.
 *
 * <p>The query scans the log, where a record may already have been superseded by a newer revision
 * of the same entity. This class then loads the latest revision, remembers it, and skips the
 * entity's older records, so that the query does not emit an older state after a newer one.
 *
 * <p>A current query ends before that revision's record, so it emits the revision at once. A live
 * query waits until it reaches the record, because a revision that it emitted at an earlier offset
 * would be repeated after a restart from that offset. It then emits the revision even if that has
 * been superseded in turn, or a state that changes constantly would never be emitted.
 */
public final class LatestRevisionLoader {
  /** A revision that was loaded ahead of the scan, and an upper bound for its log offset. */
  private record LoadedRevision(long revision, long maxOffset) {}

  private final JournalStores stores;
  private final SharedJournalReader reader;
  private final boolean isLive;
  private final Map<StreamId, LoadedRevision> loadedAhead = new HashMap<>();

  public LatestRevisionLoader(JournalStores stores, QueryMode mode) {
    this.isLive = mode != QueryMode.CURRENT;
    this.stores = stores;
    this.reader = SharedJournalReader.of(stores);
  }

  /** Returns the state to emit for a record, if any. Wait for the result before the next call. */
  public CompletionStage<Optional<JournalRecord.State>> stateToEmit(ScanResult scanResult) {
    ScannedRecord record = scanResult.record();
    long revision = record.link().sequenceNr();
    LoadedRevision loaded = loadedAhead.remove(record.id());
    boolean isAwaited = isLive && loaded != null && revision >= loaded.revision();
    if (loaded != null
        && !isAwaited
        && !record.isPurge()
        && revision <= loaded.revision()
        && record.offset() <= loaded.maxOffset()) {
      if (revision < loaded.revision()) {
        loadedAhead.put(record.id(), loaded);
      }
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (record.status() == ScannedRecord.Status.REPLACED && !isAwaited) {
      return loadLatestRevision(scanResult);
    }
    return reader
        .loadContent(record)
        .thenCompose(
            content -> {
              if (content instanceof JournalRecord.State state) {
                return CompletableFuture.completedFuture(Optional.of(state));
              }
              // Compaction may have removed the parts of a large state that was superseded.
              return loadLatestRevision(scanResult);
            });
  }

  /**
   * Loads the entity's latest revision, and remembers it so that the scan skips the records up to
   * that revision.
   */
  private CompletionStage<Optional<JournalRecord.State>> loadLatestRevision(ScanResult scanResult) {
    StreamId id = scanResult.record().id();
    long scannedRevision = scanResult.record().link().sequenceNr();
    return stores
        .call(started -> started.states().get(id.persistenceId()))
        .thenCompose(
            state ->
                stores
                    .call(
                        started -> started.partitions().readHead(scanResult.partition(), id.key()))
                    .thenApply(
                        head -> {
                          state.ifPresent(
                              latest ->
                                  loadedAhead.put(
                                      id, new LoadedRevision(latest.revision(), head.offset())));
                          // The superseding write may be uncommitted, and may never succeed.
                          return state.filter(it -> !isLive || it.revision() == scannedRevision);
                        }));
  }
}
