package io.tidemark.internal.archive;

import io.tidemark.internal.memory.MemoryAccount;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * The results of recent and running reads from a store, for all partitions of a node. Thread-safe.
 *
 * <p>A reader that stops waiting does not cancel its read. Its next attempt joins it, so even a
 * very slow store delivers in the end (KAFKA-15776).
 */
public final class RemoteReadCache {
  private static final long ENTRY_BYTES = 1 << 10;

  private static final class Entry {
    final CompletableFuture<Object> result = new CompletableFuture<>();
    long bytes = ENTRY_BYTES;
  }

  /** Runs reads. It ends each of them in time, also with a store that hangs. */
  @FunctionalInterface
  public interface Reads {
    CompletableFuture<Object> run(Supplier<Object> read);
  }

  private final Reads reads;
  private final MemoryAccount memory;

  /** Least recently used first. */
  private final Map<Object, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

  public RemoteReadCache(Reads reads, MemoryAccount memory) {
    this.reads = reads;
    this.memory = memory;
  }

  /** A failure is not kept. */
  @SuppressWarnings({"unchecked", "FutureReturnValueIgnored"}) // A key has one type of result.
  <T> CompletableFuture<T> get(Object key, Supplier<T> read, ToLongFunction<T> size) {
    Entry entry = new Entry();
    synchronized (this) {
      Entry known = entries.putIfAbsent(key, entry);
      if (known != null) {
        return (CompletableFuture<T>) known.result;
      }
      memory.add(entry.bytes);
    }
    run(read)
        .whenComplete(
            (value, failure) -> {
              if (failure == null) {
                grown(key, entry, size.applyAsLong(value));
                entry.result.complete(value);
              } else {
                remove(key);
                entry.result.completeExceptionally(failure);
              }
            });
    return (CompletableFuture<T>) entry.result;
  }

  /** Runs a read whose result is not kept. */
  @SuppressWarnings("unchecked")
  <T> CompletableFuture<T> run(Supplier<T> read) {
    return (CompletableFuture<T>) reads.run(read::get);
  }

  private synchronized void grown(Object key, Entry entry, long size) {
    if (entries.get(key) == entry) {
      entry.bytes += size;
      memory.add(size);
    }
    for (Iterator<Entry> all = entries.values().iterator();
        memory.isAboveShare() && all.hasNext(); ) {
      Entry oldest = all.next();
      if (oldest != entry && oldest.result.isDone()) {
        memory.add(-oldest.bytes);
        all.remove();
      }
    }
  }

  /** Forgets a result, but not a read that still runs. */
  synchronized void forget(Object key) {
    Entry known = entries.get(key);
    if (known != null && known.result.isDone()) {
      remove(key);
    }
  }

  private synchronized void remove(Object key) {
    Entry removed = entries.remove(key);
    memory.add(removed == null ? 0 : -removed.bytes);
  }
}
