package io.tidemark.internal.partition.actor;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.memory.MemoryAccount;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the newest batches of one log in memory, so that followers and readers that keep up need no
 * disk reads.
 *
 * <p>Invariant: the cache is either empty or contains consecutive batches up to the last one that
 * has been written to disk.
 */
public final class LogTailCache {

  /**
   * Maximum memory for all caches of a node, in bytes. An eighth is reserved for small caches. A
   * cache evicts only its own batches, so a few large ones would otherwise send the readers of all
   * other logs to the disk.
   */
  public static final class Budget {
    private final MemoryAccount used;
    private final AtomicLong usedBySmall = new AtomicLong();

    public Budget(MemoryBudget memory) {
      this.used = memory.open(MemoryCategory.TAIL_CACHE, "logs");
    }

    /**
     * Returns whether a cache of this size must evict batches to keep the node within the budget.
     */
    private boolean isExceeded(long cacheBytes) {
      long maxBytes = used.limit();
      long reserved = maxBytes / 8;
      return cacheBytes > SMALL_CACHE_BYTES
          ? used.bytes() > maxBytes - reserved
          : used.bytes() > maxBytes && usedBySmall.get() > reserved;
    }

    /** Accounts for a change in the size of one cache. */
    private void recordResize(long oldBytes, long newBytes) {
      used.add(newBytes - oldBytes);
      usedBySmall.addAndGet(
          (newBytes > SMALL_CACHE_BYTES ? 0 : newBytes)
              - (oldBytes > SMALL_CACHE_BYTES ? 0 : oldBytes));
    }
  }

  private static final int SMALL_CACHE_BYTES = 64 << 10;
  private static final int TINY_BATCH_BYTES = 1 << 10;

  /** Maximum memory for one log. */
  private static final int MAX_BYTES = 4 << 20;

  /**
   * How long batches are kept. Readers that keep up have read them long before that. Keeping them
   * longer causes pauses, because the garbage collector copies all live objects.
   */
  private static final long RETENTION_NANOS = SECONDS.toNanos(1);

  /**
   * Once a response has this size, only batches that are adjacent in memory are added to it,
   * because adding others would require a copy.
   */
  private static final int NO_COPY_BYTES = 128 << 10;

  private final Budget budget;

  /** The batches by base offset; a log with small batches can have thousands. */
  private final NavigableMap<Long, RecordBatch> batches = new TreeMap<>();

  private long bytes;

  /**
   * Batches below this offset were appended before {@code generationStartNanos}, and are evicted
   * when the next generation starts.
   */
  private long generationStartOffset;

  private long generationStartNanos;
  private long lastAppendNanos;

  public LogTailCache(Budget budget) {
    this.budget = budget;
  }

  /**
   * Caches batches that were appended to the log, and evicts those that have become too old or no
   * longer fit.
   *
   * @param now the monotonic time in nanoseconds, by which the age of the cached batches is
   *     measured
   */
  public void append(List<RecordBatch> appended, long now) {
    lastAppendNanos = now;
    if (batches.isEmpty()) {
      startGeneration(now);
    } else if (now - generationStartNanos >= RETENTION_NANOS) {
      while (!batches.isEmpty() && batches.firstKey() < generationStartOffset) {
        removeFirst();
      }
      startGeneration(now);
    }
    for (RecordBatch batch : appended) {
      batches.put(batch.baseOffset(), batch);
      adjustSize(batch.sizeInBytes());
    }
    while (mustEvict()) {
      removeFirst();
    }
  }

  /** Returns whether the cache exceeds its own size limit or the node's budget. */
  private boolean mustEvict() {
    if (batches.size() > 1) {
      return bytes > MAX_BYTES || budget.isExceeded(bytes);
    }
    // Over budget, even the newest batch is evicted unless it is tiny. One large batch for each of
    // thousands of logs could exhaust the heap.
    return bytes > TINY_BATCH_BYTES && budget.isExceeded(bytes);
  }

  /**
   * Empties the cache if the log is idle, which frees its memory for other logs.
   *
   * @return whether the cache still has batches
   */
  public boolean expire(long now) {
    if (now - lastAppendNanos >= RETENTION_NANOS) {
      clear();
    }
    return !batches.isEmpty();
  }

  /** Marks the batches that are cached now for eviction after the retention time. */
  private void startGeneration(long now) {
    generationStartOffset = batches.isEmpty() ? 0 : batches.lastEntry().getValue().nextOffset();
    generationStartNanos = now;
  }

  private void removeFirst() {
    adjustSize(-batches.pollFirstEntry().getValue().sizeInBytes());
  }

  /** Removes the batches that a truncation of the log to this offset has discarded. */
  public void truncate(long endOffset) {
    while (!batches.isEmpty() && batches.lastEntry().getValue().lastOffset() >= endOffset) {
      adjustSize(-batches.pollLastEntry().getValue().sizeInBytes());
    }
  }

  public void clear() {
    adjustSize(-bytes);
    batches.clear();
  }

  private void adjustSize(long deltaBytes) {
    budget.recordResize(bytes, bytes + deltaBytes);
    bytes += deltaBytes;
  }

  /**
   * Returns batches of the range [{@code fromOffset}, {@code limit}), at most {@code maxBytes} but
   * at least one batch. Returns null when {@code fromOffset} is before the cached batches.
   */
  public @Nullable ByteBuffer read(long fromOffset, long limit, int maxBytes) {
    Long first = batches.floorKey(fromOffset);
    if (first == null) {
      return null;
    }
    List<RecordBatch> found = new ArrayList<>();
    RecordBatch last = null;
    int size = 0;
    for (RecordBatch batch : batches.tailMap(first, true).values()) {
      if (batch.baseOffset() >= limit || (size > 0 && size + batch.sizeInBytes() > maxBytes)) {
        break;
      }
      if (last != null && size >= NO_COPY_BYTES && !batch.directlyFollows(last)) {
        break;
      }
      if (batch.nextOffset() > fromOffset) {
        found.add(batch);
        size += batch.sizeInBytes();
        last = batch;
      }
    }
    return RecordBatches.join(found);
  }
}
