package io.tidemark.internal.backup.archive;

import static java.util.Objects.requireNonNull;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.memory.MemoryAccount;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Reads a backup's objects of more than 4 MiB one byte range at a time, while the following ranges
 * and the indexes of the following objects are already being downloaded. With one request at a
 * time, the latency of a distant store would set the speed of a restore. {@link ObjectPrefetcher}
 * does the same for smaller objects.
 *
 * <p>Invariant: the ranges that are read ahead count towards the node's memory budget, and none is
 * requested unless the budget has room. This class is not thread-safe.
 */
public final class RangePrefetcher {
  private static final int RANGES_AHEAD = 4;
  private static final int TRAILERS_AHEAD = 2;

  private record RangeId(ObjectName object, int index, int bytes) {}

  private final Executor executor;
  private final Map<ObjectName, CompletableFuture<ArchivedObject>> trailers = new HashMap<>();
  private final Map<RangeId, CompletableFuture<ByteBuffer>> ranges = new HashMap<>();

  /** The object that was read last, or null before the first read. */
  private @Nullable ArchivedObject current;

  /** The account that is charged for prefetched data; null while reading ahead is disabled. */
  private @Nullable MemoryAccount memory;

  public RangePrefetcher(ObjectPrefetcher.Threads threads) {
    this.executor = threads.executor();
  }

  /** Enables reading ahead, and charges the prefetched bytes to the given account. */
  public void start(MemoryAccount account) {
    memory = account;
  }

  /** Frees what was read ahead, and reads only on demand from now on. */
  public void stop() {
    discardAllBut(List.of(), List.of());
    memory = null;
  }

  /**
   * Returns the record batches of the byte range that contains the offset, after verifying their
   * checksum. Blocks until they are downloaded.
   *
   * @param offset an offset that one of the objects contains
   */
  public ByteBuffer read(PartitionFolder folder, CoveringObjects covering, long offset) {
    ObjectName name =
        requireNonNull(covering.objectAt(offset), "the caller has found an object with the offset");
    try {
      if (current == null || !current.name().equals(name)) {
        CompletableFuture<ArchivedObject> trailer = trailers.remove(name);
        current = trailer == null ? ArchivedObject.open(folder, name) : trailer.join();
      }
      int index = current.rangeIndexOf(offset);
      CompletableFuture<ByteBuffer> range = ranges.remove(idOf(current, index));
      if (memory != null) {
        readAhead(folder, covering, offset, current, memory);
      }
      return range == null ? current.readRange(index) : range.join();
    } catch (RuntimeException e) {
      // The other requests have probably failed too, and must not fail the retry.
      discardAllBut(List.of(), List.of());
      if (e instanceof CompletionException && e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw e;
    }
  }

  /**
   * Starts downloading the byte ranges after the offset and the indexes of the next large objects,
   * as far as the memory budget allows, and cancels all other downloads.
   */
  private void readAhead(
      PartitionFolder folder,
      CoveringObjects covering,
      long offset,
      ArchivedObject current,
      MemoryAccount memory) {
    List<ObjectName> following =
        covering.objects().subList(covering.indexOf(offset) + 1, covering.objects().size()).stream()
            .filter(name -> name.batchBytes() > ArchivedObject.RANGE_BYTES)
            .limit(TRAILERS_AHEAD)
            .toList();
    Map<RangeId, ArchivedObject> wanted = new LinkedHashMap<>();
    addRanges(wanted, current, current.rangeIndexOf(offset) + 1, covering);
    ArchivedObject previous = current;
    for (ObjectName name : following) {
      ArchivedObject next = resultIfReady(trailers.get(name));
      if (next == null) {
        break;
      }
      addRanges(wanted, next, next.rangeIndexOf(previous.name().endOffset()), covering);
      previous = next;
    }
    discardAllBut(following, wanted.keySet());
    for (ObjectName name : following) {
      if (!trailers.containsKey(name) && tryReserve(memory, current.trailer().heapBytes())) {
        trailers.put(
            name, CompletableFuture.supplyAsync(() -> ArchivedObject.open(folder, name), executor));
      }
    }
    wanted.forEach(
        (id, object) -> {
          if (!ranges.containsKey(id) && tryReserve(memory, id.bytes())) {
            ranges.put(
                id, CompletableFuture.supplyAsync(() -> object.readRange(id.index()), executor));
          }
        });
  }

  /**
   * Adds an object's byte ranges, from the given index on, to those that should be prefetched,
   * until there are enough.
   */
  private static void addRanges(
      Map<RangeId, ArchivedObject> wanted,
      ArchivedObject object,
      int firstIndex,
      CoveringObjects covering) {
    int lastIndex =
        object.rangeIndexOf(Math.min(covering.endOffset(), object.name().endOffset()) - 1);
    for (int index = firstIndex; index <= lastIndex && wanted.size() < RANGES_AHEAD; index++) {
      wanted.put(idOf(object, index), object);
    }
  }

  private static RangeId idOf(ArchivedObject object, int index) {
    return new RangeId(object.name(), index, object.trailer().ranges().get(index).bytes());
  }

  /**
   * Returns the opened object if its index has been downloaded successfully, and otherwise null.
   */
  private static @Nullable ArchivedObject resultIfReady(
      @Nullable CompletableFuture<ArchivedObject> trailer) {
    return trailer == null || !trailer.isDone() || trailer.isCompletedExceptionally()
        ? null
        : trailer.join();
  }

  /** Charges the bytes to the account if it has room for them, and returns whether it had. */
  private static boolean tryReserve(MemoryAccount memory, long bytes) {
    if (!memory.hasRoom(bytes)) {
      return false;
    }
    memory.add(bytes);
    return true;
  }

  /**
   * Discards all prefetched indexes and byte ranges except the given ones, and releases their
   * memory.
   */
  private void discardAllBut(Collection<ObjectName> keptTrailers, Collection<RangeId> keptRanges) {
    cancelAllBut(trailers, keptTrailers);
    cancelAllBut(ranges, keptRanges);
    if (memory != null && current != null) {
      // The current trailer serves as an estimate for the following ones.
      memory.set(
          ranges.keySet().stream().mapToLong(RangeId::bytes).sum()
              + (long) trailers.size() * current.trailer().heapBytes());
    }
  }

  /**
   * Cancels and removes all downloads except those with the given keys. A download that is still
   * waiting for a thread never starts.
   */
  private static <K, V> void cancelAllBut(
      Map<K, CompletableFuture<V>> downloads, Collection<K> kept) {
    for (var entries = downloads.entrySet().iterator(); entries.hasNext(); ) {
      Map.Entry<K, CompletableFuture<V>> entry = entries.next();
      if (!kept.contains(entry.getKey())) {
        entry.getValue().cancel(false);
        entries.remove();
      }
    }
  }
}
