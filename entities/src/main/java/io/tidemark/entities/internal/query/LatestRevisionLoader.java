package io.tidemark.entities.internal.query;

import io.tidemark.cluster.internal.journal.JournalRecord;
import io.tidemark.cluster.internal.journal.ScannedRecord;
import io.tidemark.cluster.internal.journal.StreamId;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.reader.ScanResult;
import io.tidemark.entities.internal.reader.SharedJournalReader;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Finds the revisions for one run of a query. It loads the newest one of a state that changes
 * during the scan, and then passes the revisions up to that one.
 */
public final class LatestRevisionLoader {
  /** The revision is at this offset or below. */
  private record Loaded(long revision, long offset) {}

  private final JournalStores stores;
  private final SharedJournalReader reader;
  private final Map<StreamId, Loaded> ahead = new HashMap<>();

  public LatestRevisionLoader(JournalStores stores) {
    this.stores = stores;
    this.reader = SharedJournalReader.of(stores);
  }

  /** Call it again only when the result has completed. */
  public CompletionStage<Optional<JournalRecord.State>> of(ScanResult found) {
    ScannedRecord entry = found.entry();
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
            it ->
                it instanceof JournalRecord.State state
                    ? CompletableFuture.completedFuture(Optional.of(state))
                    : load(found));
  }

  private CompletionStage<Optional<JournalRecord.State>> load(ScanResult found) {
    StreamId id = found.entry().id();
    return stores
        .call(it -> it.states().get(id.persistenceId()))
        .thenCompose(
            state ->
                stores
                    .call(it -> it.streams().head(found.partition(), id.key()))
                    .thenApply(
                        head -> {
                          state.ifPresent(
                              it -> ahead.put(id, new Loaded(it.revision(), head.offset())));
                          return state;
                        }));
  }
}
