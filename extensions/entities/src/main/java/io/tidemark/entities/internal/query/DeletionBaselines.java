package io.tidemark.entities.internal.query;

import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.internal.entityjournal.ScanFilter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Finds out for one running query which deleted events were already gone when its reader first
 * started. The reader has not missed those events, so they must not fail it when it resumes, for
 * example in the middle of rebuilding a read model.
 *
 * <p>A partition's <em>baseline</em> is the offset after the last deletion that compaction had
 * carried out at that time. The query's offsets carry the baselines. This class is thread-safe.
 */
public final class DeletionBaselines {
  /** The baseline of a partition in which the reader has yet to begin. */
  public static final long UNKNOWN = -1;

  /** How long the first element waits for the baselines, because a partition may be unavailable. */
  private static final long MAX_WAIT_SECONDS = 2;

  private final JournalStores stores;
  private final ScanFilter filter;
  private final Set<Integer> runningLookups = new HashSet<>();
  private final CompletableFuture<Void> firstLookups = new CompletableFuture<>();
  private final CompletionStage<Void> mayEmit;

  /** The baselines by partition. A missing partition has the baseline 0. */
  private volatile Map<Integer, Long> baselines;

  private volatile boolean needsLookup;

  /** Begins to look up the baselines that are {@link #UNKNOWN}. */
  public static DeletionBaselines start(
      JournalStores stores, ScanFilter filter, Map<Integer, Long> baselines) {
    DeletionBaselines started = new DeletionBaselines(stores, filter, baselines);
    started.lookUpUnknown();
    return started;
  }

  private DeletionBaselines(JournalStores stores, ScanFilter filter, Map<Integer, Long> baselines) {
    this.stores = stores;
    this.filter = filter;
    this.baselines = baselines;
    if (baselines.containsValue(UNKNOWN)) {
      // The first element must not be built on the thread of the JVM's timer.
      this.mayEmit =
          firstLookups
              .completeOnTimeout(null, MAX_WAIT_SECONDS, TimeUnit.SECONDS)
              .thenRunAsync(() -> {}, stores.system().executionContext());
    } else {
      this.mayEmit = CompletableFuture.completedFuture(null);
    }
  }

  /** Returns the baselines for the offset of the query's next element. */
  public CompletionStage<Map<Integer, Long>> current() {
    if (needsLookup) {
      lookUpUnknown();
    }
    return mayEmit.thenApply(_ -> baselines);
  }

  private synchronized void lookUpUnknown() {
    needsLookup = false;
    baselines.forEach(
        (partition, baseline) -> {
          if (baseline == UNKNOWN && runningLookups.add(partition)) {
            new DeletionSearch(stores, partition, filter)
                .findCarriedOutEnd()
                .exceptionally(_ -> UNKNOWN)
                .thenAccept(found -> completeLookup(partition, found));
          }
        });
  }

  private void completeLookup(int partition, long baseline) {
    synchronized (this) {
      runningLookups.remove(partition);
      if (baseline == UNKNOWN) {
        needsLookup = true;
      }
      Map<Integer, Long> updated = new HashMap<>(baselines);
      updated.put(partition, baseline);
      baselines = Map.copyOf(updated);
    }
    if (!baselines.containsValue(UNKNOWN)) {
      firstLookups.complete(null);
    }
  }
}
