package io.tidemark.client.internal.consumer;

import akka.Done;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory ({@code tidemark.client.fetch-memory}) for records that a client's consumers
 * have fetched but not yet emitted to their streams. Each partition of each consumer fetches ahead
 * independently, so the limit is divided among them: the more partitions are being read, the fewer
 * bytes each fetch requests, down to 64 KiB.
 *
 * <p>Once the limit is reached, a partition must emit all its buffered records before it fetches
 * again. A partition with an empty buffer may always fetch, so that one blocked partition cannot
 * starve the others. The limit can therefore be exceeded by one fetch response per partition.
 *
 * <p>The batch that a stream is emitting counts with its decompressed size. No stream waits for
 * that memory, which a stalled stream might never release. If the batch does not fit, the stream
 * keeps only a part, and decompresses the batch again for the next part.
 */
public final class FetchMemoryLimiter {
  /** The minimum fetch size, below which a fetch is not worth a request. */
  private static final int MIN_FETCH_BYTES = 64 << 10;

  /** Bounds how often one batch is decompressed. */
  private static final int MAX_PARTS_PER_BATCH = 32;

  /** A batch that does not fit gets one in this many of the free bytes, so others get some, too. */
  private static final int PARTS_PER_FREE_MEMORY = 8;

  private final long limitBytes;
  private final AtomicLong bufferedBytes = new AtomicLong();
  private final AtomicInteger partitionCount = new AtomicInteger();

  /** The size of the decompressed batches. Changed only under this object's lock. */
  private volatile long openedBytes;

  /**
   * A quarter of the limit once any batch was compressed, which fetches leave to opened batches.
   */
  private volatile long reservedBytes;

  public FetchMemoryLimiter(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  public long limitBytes() {
    return limitBytes;
  }

  /** Returns the size of the fetch responses and the decompressed batches. */
  public long bufferedBytes() {
    return bufferedBytes.get() + openedBytes;
  }

  /** Returns an object that accounts for the batch that one stream is emitting. */
  public OpenedBatch newOpenedBatch() {
    return new OpenedBatch();
  }

  /** Accounts for one stream's decompressed batch. Only that stream may use it. */
  public final class OpenedBatch {
    private int chargedBytes;

    /**
     * Charges a decompressed batch instead of the previous one.
     *
     * @return how many of its bytes the stream may keep
     */
    public int charge(int batchBytes) {
      synchronized (FetchMemoryLimiter.this) {
        release();
        reservedBytes = limitBytes / 4;
        // Opened batches leave a quarter of the limit to the fetches that are in flight.
        long freeBytes =
            Math.max(reservedBytes - openedBytes, limitBytes - reservedBytes - bufferedBytes());
        long minBytes = Math.max(MIN_FETCH_BYTES, batchBytes / MAX_PARTS_PER_BATCH);
        long partBytes = Math.max(minBytes, freeBytes / PARTS_PER_FREE_MEMORY);
        chargedBytes =
            batchBytes <= freeBytes / 2 ? batchBytes : (int) Math.min(batchBytes, partBytes);
        openedBytes += chargedBytes;
        return chargedBytes;
      }
    }

    /** Charges this size instead, because the stream must keep whole records. */
    public void correct(int keptBytes) {
      synchronized (FetchMemoryLimiter.this) {
        openedBytes += keptBytes - chargedBytes;
        chargedBytes = keptBytes;
      }
    }

    public void release() {
      if (chargedBytes > 0) {
        correct(0);
      }
    }
  }

  /** Registers a partition, and returns the object that accounts for its buffered records. */
  public Share openShare() {
    partitionCount.incrementAndGet();
    return new Share();
  }

  /** Accounts for the buffered fetch responses of one partition. This class is thread-safe. */
  public final class Share {
    private record BufferedResponse(long lastOffset, int bytes) {}

    /**
     * The fetch responses that are not fully emitted yet, in log order. Guarded by this object's
     * lock.
     */
    private final Deque<BufferedResponse> responses = new ArrayDeque<>();

    private CompletableFuture<Done> emptied = CompletableFuture.completedFuture(Done.getInstance());
    private boolean closed;

    /**
     * The last offset of the oldest buffered response. Emitting a lower offset frees no memory, and
     * so needs no lock.
     */
    private volatile long oldestLastOffset = Long.MAX_VALUE;

    /**
     * Returns how many bytes the next fetch should request, so that all partitions get an equal
     * share of the memory.
     *
     * @param maxBytes the configured maximum fetch size
     * @param maxBufferedResponses the maximum number of buffered responses per partition
     */
    public int nextFetchBytes(int maxBytes, int maxBufferedResponses) {
      long equalShare =
          limitBytes / ((long) maxBufferedResponses * Math.max(1, partitionCount.get()));
      return (int) Math.min(maxBytes, Math.max(MIN_FETCH_BYTES, equalShare));
    }

    /**
     * Returns a stage that completes when the next fetch may start. If the client has reached its
     * memory limit, that is when this partition has emitted all its buffered records.
     */
    public synchronized CompletionStage<Done> whenFetchAllowed() {
      return bufferedBytes.get() + Math.max(openedBytes, reservedBytes) < limitBytes
          ? CompletableFuture.completedFuture(Done.getInstance())
          : emptied;
    }

    /** Counts a fetch response against the limit until its last offset has been emitted. */
    public synchronized void addResponse(long lastOffset, int bytes) {
      if (closed) {
        return;
      }
      if (responses.isEmpty()) {
        emptied = new CompletableFuture<>();
        oldestLastOffset = lastOffset;
      }
      responses.add(new BufferedResponse(lastOffset, bytes));
      bufferedBytes.addAndGet(bytes);
    }

    /** Records that all records up to this offset have been emitted. */
    public void markEmitted(long offset) {
      if (offset >= oldestLastOffset) {
        releaseUpTo(offset);
      }
    }

    private synchronized void releaseUpTo(long offset) {
      while (!responses.isEmpty() && responses.peek().lastOffset() <= offset) {
        bufferedBytes.addAndGet(-responses.remove().bytes());
      }
      oldestLastOffset = responses.isEmpty() ? Long.MAX_VALUE : responses.peek().lastOffset();
      if (responses.isEmpty()) {
        emptied.complete(Done.getInstance());
      }
    }

    /** Releases all memory of a partition that will emit no further records. */
    public synchronized void close() {
      if (!closed) {
        closed = true;
        releaseUpTo(Long.MAX_VALUE);
        partitionCount.decrementAndGet();
      }
    }
  }
}
