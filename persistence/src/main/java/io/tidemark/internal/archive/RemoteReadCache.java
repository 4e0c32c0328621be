package io.tidemark.internal.archive;

import io.tidemark.internal.memory.MemoryAccount;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Caches listings, indexes and record batches that were read from the object store, for all tiered
 * partitions of a node. The least recently used results are evicted when memory is short. This
 * class is thread-safe.
 *
 * <p>Reads in progress are cached too. A fetch that times out does not cancel its read, and the
 * retry waits for the same read. Consumers therefore make progress even if the store is slower than
 * their timeout (KAFKA-15776).
 */
public final class RemoteReadCache {
  private static final long ENTRY_OVERHEAD_BYTES = 1 << 10;

  private static final class Entry {
    final CompletableFuture<Object> result = new CompletableFuture<>();
    long bytes = ENTRY_OVERHEAD_BYTES;
  }

  /** Runs blocking reads. Each result must complete within a timeout, even if the store hangs. */
  @FunctionalInterface
  public interface BlockingReadExecutor {
    CompletableFuture<Object> run(Supplier<Object> read);
  }

  private final BlockingReadExecutor executor;
  private final MemoryAccount memory;

  /** The cached and the pending reads by their keys, with the least recently used first. */
  private final Map<Object, Entry> entries =
      new LinkedHashMap<>(
          /* initialCapacity= */ 16, /* loadFactor= */ 0.75f, /* accessOrder= */ true);

  public RemoteReadCache(BlockingReadExecutor executor, MemoryAccount memory) {
    this.executor = executor;
    this.memory = memory;
  }

  /**
   * Returns the cached or pending result for the key, or starts the read. Failures are not cached.
   */
  @SuppressWarnings({"unchecked", "FutureReturnValueIgnored"}) // A key has one type of result.
  <T> CompletableFuture<T> get(Object key, Supplier<T> read, ToLongFunction<T> size) {
    Entry entry = new Entry();
    synchronized (this) {
      Entry existing = entries.putIfAbsent(key, entry);
      if (existing != null) {
        return (CompletableFuture<T>) existing.result;
      }
      memory.add(entry.bytes);
    }
    run(read)
        .whenComplete(
            (value, failure) -> {
              if (failure == null) {
                addSizeAndEvict(key, entry, size.applyAsLong(value));
                entry.result.complete(value);
              } else {
                remove(key);
                entry.result.completeExceptionally(failure);
              }
            });
    return (CompletableFuture<T>) entry.result;
  }

  /** Joins the pending read for the key, or starts the read. The result is not kept. */
  <T> CompletableFuture<T> getUncached(Object key, Supplier<T> read) {
    // Return a copy. If a caller completed the original future with a timeout, the callback would
    // be skipped and the result would stay in the cache.
    return get(key, read, result -> 0).whenComplete((result, failure) -> invalidate(key)).copy();
  }

  @SuppressWarnings("unchecked")
  private <T> CompletableFuture<T> run(Supplier<T> read) {
    return (CompletableFuture<T>) executor.run(read::get);
  }

  /**
   * Charges a completed read to the memory account, and evicts the least recently used results
   * while the cache exceeds its share of the memory.
   */
  private synchronized void addSizeAndEvict(Object key, Entry entry, long size) {
    if (entries.get(key) == entry) {
      entry.bytes += size;
      memory.add(size);
    }
    for (Iterator<Entry> iterator = entries.values().iterator();
        memory.isAboveShare() && iterator.hasNext(); ) {
      Entry oldest = iterator.next();
      if (oldest != entry && oldest.result.isDone()) {
        memory.add(-oldest.bytes);
        iterator.remove();
      }
    }
  }

  /** Evicts the key's result, unless its read is still in progress. */
  synchronized void invalidate(Object key) {
    Entry existing = entries.get(key);
    if (existing != null && existing.result.isDone()) {
      remove(key);
    }
  }

  private synchronized void remove(Object key) {
    Entry removed = entries.remove(key);
    if (removed != null) {
      memory.add(-removed.bytes);
    }
  }
}
