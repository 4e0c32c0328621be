package io.tidemark.internal.archive;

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
import org.jspecify.annotations.Nullable;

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
  private static final int HEAP_BYTES_PER_NAME = 100;
  private static final int RANGES_AHEAD = 2;

  private static final int MAX_ATTEMPTS = 3;

  /**
   * The record batches that a read has fetched from the object store.
   *
   * @param aborted includes all aborted transactions that overlap the batches
   */
  public record ReadResult(ByteBuffer batches, AbortedTransactionIndex aborted) {}

  /**
   * Reads at least one whole batch from a single object. All batches begin below {@code
   * limitOffset}.
   */
  public CompletableFuture<ReadResult> read(
      LogState log, long fromOffset, long limitOffset, int maxBytes) {
    return withRetries(MAX_ATTEMPTS, () -> readOnce(log, fromOffset, limitOffset, maxBytes));
  }

  private CompletableFuture<ReadResult> readOnce(
      LogState log, long fromOffset, long limitOffset, int maxBytes) {
    return listUnlessCached(log, objects -> containsOffset(objects, fromOffset, log))
        .thenCompose(
            covering -> {
              ObjectName name = findObject(covering, fromOffset, log);
              if (name == null) {
                throw folder.missingOffsetException(fromOffset);
              }
              return open(name)
                  .thenCompose(
                      object -> {
                        int index = object.rangeIndexOf(fromOffset);
                        long untilOffset =
                            Math.min(
                                limitOffset,
                                Math.min(log.localStartOffset(), object.name().endOffset()));
                        CompletableFuture<ByteBuffer> range = readRange(object, index);
                        // Read ahead only after a cache hit. If the cache is too small, prefetched
                        // ranges would be evicted before their use.
                        if (range.isDone()) {
                          readAhead(covering, object, index + 1, RANGES_AHEAD);
                        }
                        return range.thenApply(
                            batches ->
                                new ReadResult(
                                    copyBatches(batches, fromOffset, untilOffset, maxBytes),
                                    object.trailer().aborted()));
                      });
            });
  }

  /**
   * Retries a read with a new listing if an object is missing or damaged, because it may have been
   * merged, trimmed or uploaded again since the cached listing.
   */
  private <T> CompletableFuture<T> withRetries(
      int attemptsLeft, Supplier<CompletableFuture<T>> read) {
    return read.get()
        .exceptionallyCompose(
            failure -> {
              cache.invalidate(folder);
              Throwable cause =
                  failure instanceof CompletionException ? failure.getCause() : failure;
              boolean isMissingOrDamaged =
                  cause instanceof ObjectStoreException storeFailure
                      && storeFailure.isMissingOrDamaged();
              if (isMissingOrDamaged && attemptsLeft > 1) {
                return withRetries(attemptsLeft - 1, read);
              }
              return CompletableFuture.failedFuture(failure);
            });
  }

  private static boolean containsOffset(CoveringObjects covering, long offset, LogState log) {
    return findObject(covering, offset, log) != null;
  }

  /**
   * Returns the object that holds the log's record at the offset, or null if there is none. The
   * leader epoch is checked again, because the listing may have been cached before an unclean
   * election.
   */
  private static @Nullable ObjectName findObject(
      CoveringObjects covering, long offset, LogState log) {
    ObjectName name = covering.objectAt(offset);
    return name != null && LogRange.of(log, log.endOffset()).includes(name) ? name : null;
  }

  /**
   * Returns the log's objects from the cached listing if they satisfy the predicate, and otherwise
   * from a new listing.
   */
  private CompletableFuture<CoveringObjects> listUnlessCached(
      LogState log, Predicate<CoveringObjects> suffices) {
    return cachedListing(log)
        .thenCompose(
            cached -> {
              if (suffices.test(cached)) {
                return CompletableFuture.completedFuture(cached);
              }
              return refreshListing(log);
            });
  }

  /**
   * Lists the folder again, and repeats that until the result reaches the start of the local log.
   * The call may join a listing that another reader began for an older state of the log.
   */
  private CompletableFuture<CoveringObjects> refreshListing(LogState log) {
    cache.invalidate(folder);
    return cachedListing(log)
        .thenCompose(
            objects ->
                objects.endOffset() < log.localStartOffset()
                    ? refreshListing(log)
                    : CompletableFuture.completedFuture(objects));
  }

  /** Returns the log's objects from the cache, or lists the folder if they are not cached. */
  private CompletableFuture<CoveringObjects> cachedListing(LogState log) {
    return cache.get(
        folder,
        () -> ArchiveListing.list(folder).selectCovering(LogRange.of(log, log.endOffset())),
        listing -> (long) HEAP_BYTES_PER_NAME * listing.objects().size());
  }

  private CompletableFuture<ArchivedObject> open(ObjectName name) {
    return cache.get(
        List.of(folder, name),
        () -> ArchivedObject.open(folder, name),
        object -> object.trailer().heapBytes());
  }

  /**
   * Returns the batches of one entry of the object's index, from the cache or by downloading them.
   */
  private CompletableFuture<ByteBuffer> readRange(ArchivedObject object, int index) {
    return cache.get(
        List.of(folder, object.name(), index),
        () -> object.readRange(index),
        ByteBuffer::remaining);
  }

  /**
   * Starts loading the given number of byte ranges into the cache, and continues in the next object
   * if this one has too few.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // A failed prefetch is repeated on demand.
  private void readAhead(
      CoveringObjects covering, ArchivedObject object, int firstIndex, int rangeCount) {
    int endIndex = Math.min(firstIndex + rangeCount, object.rangeCount());
    for (int i = firstIndex; i < endIndex; i++) {
      readRange(object, i);
    }
    ObjectName next = covering.objectAt(object.name().endOffset());
    if (endIndex < firstIndex + rangeCount && next != null) {
      open(next)
          .thenAccept(opened -> readAhead(covering, opened, 0, firstIndex + rangeCount - endIndex));
    }
  }

  /**
   * Copies the requested batches out of a range. A slice would keep the whole range in memory until
   * the response has been sent.
   */
  private static ByteBuffer copyBatches(
      ByteBuffer range, long fromOffset, long limitOffset, int maxBytes) {
    int begin = 0;
    int end = 0;
    while (end < range.limit()) {
      RecordBatch batch = RecordBatch.at(range, end);
      if (batch.nextOffset() <= fromOffset) {
        begin = end + batch.sizeInBytes();
      } else if (batch.baseOffset() >= limitOffset
          || (end > begin && end - begin + batch.sizeInBytes() > maxBytes)) {
        break;
      }
      end += batch.sizeInBytes();
    }
    return ByteBuffer.allocate(end - begin).put(range.slice(begin, end - begin)).flip();
  }

  /**
   * Finds the first record with this timestamp or a later one, among the records below {@code
   * limitOffset} that exist only in the object store. The future completes with null if there is no
   * such record.
   */
  public CompletableFuture<BatchReader.@Nullable OffsetAndTimestamp> findByTimestamp(
      LogState log, long timestamp, long limitOffset) {
    long untilOffset = Math.min(limitOffset, log.localStartOffset());
    var key =
        List.of(
            folder,
            timestamp,
            log.startOffset(),
            untilOffset,
            log.epochs().epochAt(untilOffset - 1));
    return withRetries(
        MAX_ATTEMPTS,
        () ->
            listUnlessCached(
                    log,
                    objects ->
                        objects.startOffset() <= log.startOffset()
                            && containsOffset(objects, log.localStartOffset() - 1, log))
                .thenCompose(
                    covering ->
                        cache.getUncached(
                            key,
                            () ->
                                searchByTimestamp(
                                    covering, timestamp, log.startOffset(), untilOffset))));
  }

  /**
   * Searches the offsets [{@code fromOffset}, {@code untilOffset}) for the first record with this
   * timestamp or a later one, and returns null if there is none. It blocks on the store, so it runs
   * on the cache's threads.
   */
  private BatchReader.@Nullable OffsetAndTimestamp searchByTimestamp(
      CoveringObjects covering, long timestamp, long fromOffset, long untilOffset) {
    for (long nextOffset = fromOffset; nextOffset < untilOffset; ) {
      ObjectName name = covering.objectAt(nextOffset);
      if (name == null) {
        throw folder.missingOffsetException(nextOffset);
      }
      if (name.maxTimestamp() >= timestamp) {
        ArchivedObject object = ArchivedObject.open(folder, name);
        for (int i = object.rangeIndexOf(nextOffset); i < object.rangeCount(); i++) {
          if (object.trailer().ranges().get(i).maxTimestamp() >= timestamp) {
            for (RecordBatch batch : RecordBatches.parse(object.readRange(i))) {
              BatchReader.OffsetAndTimestamp found =
                  BatchReader.findByTimestampInBatch(
                      batch, timestamp, fromOffset, Math.min(untilOffset, name.endOffset()));
              if (found != null) {
                return found;
              }
            }
          }
        }
      }
      nextOffset = name.endOffset();
    }
    return null;
  }

  /**
   * Builds the event with which a follower adopts the records that its leader has only in the
   * object store, without downloading them.
   *
   * @param epoch the leader epoch of the record before {@code localStartOffset}
   */
  public CompletableFuture<RemotePartInstalled> buildInstallEvent(
      long logStartOffset, long localStartOffset, int epoch) {
    var key = List.of(folder, logStartOffset, localStartOffset, epoch);
    return withRetries(
        MAX_ATTEMPTS,
        () ->
            cache.getUncached(
                key, () -> buildInstallEventOnce(logStartOffset, localStartOffset, epoch)));
  }

  /**
   * Makes one attempt at {@link #buildInstallEvent}: finds the object that reaches the leader's
   * local start offset, and reads the leader epochs and the producer state from it. It blocks on
   * the store, so it runs on the cache's threads.
   */
  private RemotePartInstalled buildInstallEventOnce(
      long logStartOffset, long localStartOffset, int epoch) {
    ObjectName name =
        folder.list(localStartOffset, PartitionFolder.NAMES_AT_OFFSET).stream()
            .filter(candidate -> candidate.base() == null && candidate.canEndAt(localStartOffset))
            .map(candidate -> candidate.upTo(localStartOffset))
            .filter(candidate -> candidate.epoch() == epoch)
            .reduce((older, newer) -> newer)
            .orElseThrow(() -> folder.missingOffsetException(localStartOffset - 1));
    ArchivedObject object = ArchivedObject.open(folder, name);
    RemotePartInstalled state = object.trailer().state();
    return object.buildInstallEvent(
        new LogRange(
            Math.max(logStartOffset, state.startOffset()), localStartOffset, state.epochs()));
  }
}
