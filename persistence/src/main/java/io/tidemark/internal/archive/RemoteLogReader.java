package io.tidemark.internal.archive;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.LogRange;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.log.LogEvent.RemotePartInstalled;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.producer.AbortedTransactionIndex;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Reads the older records of a tiered partition, which have been deleted from the local disk and
 * exist only in the object store (KIP-405).
 *
 * <p>Any replica can do so without asking the leader, because it finds the right objects by
 * comparing its own leader epochs with the epochs and offsets in the objects' names. If an object
 * has been merged into another one meanwhile, the read is retried with a new listing. No method
 * blocks.
 */
public record RemoteLogReader(PartitionFolder folder, RemoteReadCache cache) {
  private static final int NAME_BYTES = 100;
  private static final int RANGES_AHEAD = 2;

  private static final int ATTEMPTS = 3;

  /**
   * The record batches that a read has fetched from the object store.
   *
   * @param aborted includes all aborted transactions that overlap the batches
   */
  public record Read(ByteBuffer batches, AbortedTransactionIndex aborted) {}

  /** Reads at least one whole batch from a single object. All batches begin below {@code limit}. */
  public CompletableFuture<Read> read(LogState log, long from, long limit, int maxBytes) {
    return retried(ATTEMPTS, () -> readOnce(log, from, limit, maxBytes));
  }

  private CompletableFuture<Read> readOnce(LogState log, long from, long limit, int maxBytes) {
    return cover(log, objects -> has(objects, from, log))
        .thenCompose(
            cover -> {
              ObjectName name = findObject(cover, from, log);
if (name == null) {
                throw folder.lacks(from);
              }
              return open(name)
                  .thenCompose(
                      object -> {
                        int index = object.rangeOf(from);
                        long until =
                            Math.min(limit, Math.min(log.localStartOffset(), object.name().end()));
                        CompletableFuture<ByteBuffer> range = range(object, index);
                        // Read ahead only after a cache hit. If the cache is too small, prefetched
                        // ranges would be evicted before their use.
                        if (range.isDone()) {
                          readAhead(cover, object, index + 1, RANGES_AHEAD);
                        }
                        return range.thenApply(
                            batches ->
                                new Read(
                                    copy(batches, from, until, maxBytes),
                                    object.trailer().aborted()));
                      });
            });
  }

  /**
   * Retries a read with a new listing if an object is missing or damaged, because it may have been
   * merged, trimmed or uploaded again since the cached listing.
   */
  private <T> CompletableFuture<T> retried(int attempts, Supplier<CompletableFuture<T>> read) {
    return read.get()
        .exceptionallyCompose(
            failure -> {
              cache.forget(folder);
              Throwable cause =
                  failure instanceof CompletionException ? failure.getCause() : failure;
              boolean isMissingOrDamaged = cause instanceof ObjectStoreException storeFailure && storeFailure.isLost();
if (isMissingOrDamaged && attempts > 1) {
return retried(attempts - 1, read);
}
return CompletableFuture.failedFuture(failure);
            });
  }

  private static boolean has(CoveringObjects cover, long offset, LogState log) {
return findObject(cover, offset, log) != null;
}

/** Returns the object that holds the log's record at the offset, or null if there is none. The leader epoch is checked again, because the listing may have been cached before an unclean election. */
private static @Nullable ObjectName findObject(CoveringObjects cover, long offset, LogState log) {
ObjectName name = cover.objectAt(offset);
return name != null && LogRange.of(log, log.endOffset()).includes(name) ? name : null;
  }

  /** Returns the log's objects from the cached listing if they satisfy the predicate, and otherwise from a new listing. */
  private CompletableFuture<CoveringObjects> cover(
      LogState log, Predicate<CoveringObjects> suffices) {
    return listed(log)
        .thenCompose(
            known -> {
              if (suffices.test(known)) {
                return CompletableFuture.completedFuture(known);
              }
              return listedAgain(log);
            });
  }

  /**
   * Lists the folder again, and repeats that until the result reaches the start of the local log.
   * The call may join a listing that another reader began for an older state of the log.
   */
  private CompletableFuture<CoveringObjects> listedAgain(LogState log) {
    cache.forget(folder);
    return listed(log)
        .thenCompose(
            objects ->
                objects.end() < log.localStartOffset()
                    ? listedAgain(log)
                    : CompletableFuture.completedFuture(objects));
  }

  /** Returns the log's objects from the cache, or lists the folder if they are not cached. */
  private CompletableFuture<CoveringObjects> listed(LogState log) {
    return cache.get(
        folder,
        () -> ArchiveListing.list(folder).cover(LogRange.of(log, log.endOffset())),
        listing -> (long) NAME_BYTES * listing.objects().size());
  }

  private CompletableFuture<ArchivedObject> open(ObjectName name) {
    return cache.get(
        List.of(folder, name),
        () -> ArchivedObject.open(folder, name),
        object -> object.trailer().heapBytes());
  }

  /** Returns the batches of one entry of the object's index, from the cache or by downloading them. */
  private CompletableFuture<ByteBuffer> range(ArchivedObject object, int index) {
    return cache.get(
        List.of(folder, object.name(), index), () -> object.read(index), ByteBuffer::remaining);
  }

  /** Starts loading the given number of byte ranges into the cache, and continues in the next object if this one has too few. */
  @SuppressWarnings("FutureReturnValueIgnored") // A failed prefetch is repeated on demand.
  private void readAhead(CoveringObjects cover, ArchivedObject object, int first, int ranges) {
    int until = Math.min(first + ranges, object.ranges());
    for (int i = first; i < until; i++) {
      range(object, i);
    }
    ObjectName next = cover.objectAt(object.name().end());
    if (until < first + ranges && next != null) {
      open(next).thenAccept(opened -> readAhead(cover, opened, 0, first + ranges - until));
    }
  }

  /**
   * Copies the requested batches out of a range. A slice would keep the whole range in memory until
   * the response has been sent.
   */
  private static ByteBuffer copy(ByteBuffer range, long from, long limit, int maxBytes) {
    int begin = 0;
    int end = 0;
    while (end < range.limit()) {
      RecordBatch batch = RecordBatch.at(range, end);
      if (batch.nextOffset() <= from) {
        begin = end + batch.sizeInBytes();
      } else if (batch.baseOffset() >= limit
          || (end > begin && end - begin + batch.sizeInBytes() > maxBytes)) {
        break;
      }
      end += batch.sizeInBytes();
    }
    return ByteBuffer.allocate(end - begin).put(range.slice(begin, end - begin)).flip();
  }

  /** Finds the first record with this timestamp or a later one, among the records below {@code limit} that exist only in the object store. The future completes with null if there is no such record. */
  public CompletableFuture<BatchReader.@Nullable OffsetAndTimestamp> find(
      LogState log, long timestamp, long limit) {
    long until = Math.min(limit, log.localStartOffset());
    var key = List.of(folder, timestamp, log.startOffset(), until, log.epochs().epochAt(until - 1));
    return retried(
        ATTEMPTS,
        () ->
            cover(
                    log,
                    objects ->
                        objects.start() <= log.startOffset()
                            && has(objects, log.localStartOffset() - 1, log))
                .thenCompose(
                    cover ->
                        cache.getUncached(
                            key, () -> search(cover, timestamp, log.startOffset(), until))));
  }

  /** Searches the offsets [{@code from}, {@code until}) for the first record with this timestamp or a later one, and returns null if there is none. It blocks on the store, so it runs on the cache's threads. */
  private BatchReader.@Nullable OffsetAndTimestamp search(
      CoveringObjects cover, long timestamp, long from, long until) {
    for (long next = from; next < until; ) {
      ObjectName name = cover.objectAt(next);
      if (name == null) {
        throw folder.lacks(next);
      }
      if (name.maxTimestamp() >= timestamp) {
        ArchivedObject object = ArchivedObject.open(folder, name);
        for (int i = object.rangeOf(next); i < object.ranges(); i++) {
          if (object.trailer().ranges().get(i).maxTimestamp() >= timestamp) {
            for (RecordBatch batch : RecordBatches.list(object.read(i))) {
              BatchReader.OffsetAndTimestamp found =
                  BatchReader.firstIn(batch, timestamp, from, Math.min(until, name.end()));
              if (found != null) {
                return found;
              }
            }
          }
        }
      }
      next = name.end();
    }
    return null;
  }

  /**
   * Builds the event with which a follower adopts the records that its leader has only in the
   * object store, without downloading them.
   *
   * @param epoch the leader epoch of the record before {@code localStart}
   */
  public CompletableFuture<RemotePartInstalled> install(long start, long localStart, int epoch) {
    var key = List.of(folder, start, localStart, epoch);
    return retried(
        ATTEMPTS, () -> cache.getUncached(key, () -> installOnce(start, localStart, epoch)));
  }

  /** Makes one attempt at {@link #install}: finds the object that reaches the leader's local start offset, and reads the leader epochs and the producer state from it. It blocks on the store, so it runs on the cache's threads. */
  private RemotePartInstalled installOnce(long start, long localStart, int epoch) {
    ObjectName name =
        folder.list(localStart, PartitionFolder.NAMES_AT_OFFSET).stream()
            .filter(candidate -> candidate.base() == null && candidate.canEndAt(localStart))
            .map(candidate -> candidate.upTo(localStart))
            .filter(candidate -> candidate.epoch() == epoch)
            .reduce((older, newer) -> newer)
            .orElseThrow(() -> folder.lacks(localStart - 1));
    ArchivedObject object = ArchivedObject.open(folder, name);
    RemotePartInstalled state = object.trailer().state();
    return object.installFor(
        new LogRange(Math.max(start, state.startOffset()), localStart, state.epochs()));
  }
}
