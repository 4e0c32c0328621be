package io.tidemark.entities.internal.query;

import io.tidemark.entities.internal.journal.JournalStores;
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
 * of the same entity. This class then loads the latest revision instead. It remembers that revision
 * and skips the entity's records up to it, so that the query does not emit an older state after a
 * newer one.
 */
public final class LatestRevisionLoader {
  /** A revision that was loaded ahead of the scan, and an upper bound for its log offset. */
  private record Loaded(long revision, long offset) {}

  private final JournalStores stores;
  private final SharedJournalReader reader;
  private final Map<StreamId, Loaded> ahead = new HashMap<>();

  public LatestRevisionLoader(JournalStores stores) {
    this.stores = stores;
    this.reader = SharedJournalReader.of(stores);
  }

  /** Returns the state to emit for a record, if any. Wait for the result before the next call. */
  public CompletionStage<Optional<JournalRecord.State>> of(ScanResult found) {
    ScannedRecord entry = found.requireRecord();
    long revision = entry.link().number();
    Loaded loaded = ahead.remove(entry.id());
    if (loaded != null
        && !entry.isPurge()
        && revision <= loaded.revision()
        && entry.offset() <= loaded.offset()) {
      if (revision < loaded.revision()) {
        ahead.put(entry.id(), loaded);
      }
      return CompletableFuture.completedFuture(Optional.empty());
    }
    if (entry.status() == ScannedRecord.Status.REPLACED) {
      return load(found);
    }
    return reader
        .contentOf(entry)
        .thenCompose(
            content -> {
if (content instanceof JournalRecord.State state) { return CompletableFuture.completedFuture(Optional.of(state)); }
// Compaction may have removed the parts of a large state that was superseded.
return load(found);
});
  }

  /** Loads the entity's latest revision, and remembers it so that the scan skips the records up to that revision. */
  private CompletionStage<Optional<JournalRecord.State>> load(ScanResult found) {
    StreamId id = found.requireRecord().id();
    return stores
        .call(started -> started.states().get(id.persistenceId()))
        .thenCompose(
            state ->
                stores
                    .call(started -> started.streams().head(found.partition(), id.key()))
                    .thenApply(
                        head -> {
                          state.ifPresent(
                              latest ->
                                  ahead.put(id, new Loaded(latest.revision(), head.offset())));
                          return state;
                        }));
  }
}
