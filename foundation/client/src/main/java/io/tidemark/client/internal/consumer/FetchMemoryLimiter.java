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
 */
public final class FetchMemoryLimiter {
  /** The minimum fetch size, below which a fetch is not worth a request. */
  private static final int MIN_FETCH_BYTES = 64 << 10;

  private final long limitBytes;
  private final AtomicLong bufferedBytes = new AtomicLong();
  private final AtomicInteger partitionCount = new AtomicInteger();

  public FetchMemoryLimiter(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  public long limitBytes() {
    return limitBytes;
  }

  long bufferedBytes() {
    return bufferedBytes.get();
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
      return bufferedBytes.get() < limitBytes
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
