package io.tidemark.client.internal.consumer;

import akka.Done;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory ({@code tidemark.consumer.buffer-memory}) for records that a consumer has
 * fetched but not yet emitted to its stream. Each partition fetches ahead independently, so the
 * limit is divided among them: the more partitions the consumer reads, the fewer bytes each fetch
 * requests, down to 64 KiB.
 *
 * <p>Once the limit is reached, a partition must emit all its buffered records before it fetches
 * again. A partition with an empty buffer may always fetch, so that one blocked partition cannot
 * starve the others. The limit can therefore be exceeded by one fetch response per partition.
 */
public final class FetchMemoryLimiter {
  /** The minimum fetch size, below which a fetch is not worth a request. */
  private static final int LEAST_BYTES = 64 << 10;

  private final long limit;
  private final AtomicLong held = new AtomicLong();
  private final AtomicInteger partitions = new AtomicInteger();

  public FetchMemoryLimiter(long limit) {
    this.limit = limit;
  }

  long held() {
    return held.get();
  }

  /** Registers a partition, and returns the object that accounts for its buffered records. */
  public Share open() {
    partitions.incrementAndGet();
    return new Share();
  }

  /** Accounts for the buffered fetch responses of one partition. This class is thread-safe. */
  public final class Share {
    private record Answer(long lastOffset, int bytes) {}

    /**
     * The fetch responses that are not fully emitted yet, in log order. Guarded by this object's
     * lock.
     */
    private final Deque<Answer> waiting = new ArrayDeque<>();

    private CompletableFuture<Done> emptied = CompletableFuture.completedFuture(Done.getInstance());
    private boolean closed;

    /**
     * The last offset of the oldest buffered response. Emitting a lower offset frees no memory, and
     * so needs no lock.
     */
    private volatile long oldestEnd = Long.MAX_VALUE;

    /**
     * Returns how many bytes the next fetch should request, so that all partitions get an equal share of the memory.
     *
     * @param most the configured maximum fetch size
     * @param answers the maximum number of buffered responses per partition
     */
    public int fetchBytes(int most, int answers) {
      long equal = limit / ((long) answers * Math.max(1, partitions.get()));
      return (int) Math.min(most, Math.max(LEAST_BYTES, equal));
    }

    /** Returns a stage that completes when the next fetch may start. If the consumer has reached its memory limit, that is when this partition has emitted all its buffered records. */
    public synchronized CompletionStage<Done> mayFetch() {
      return held.get() < limit ? CompletableFuture.completedFuture(Done.getInstance()) : emptied;
    }

    /** Counts a fetch response against the limit until its last offset has been emitted. */
    public synchronized void fetched(long lastOffset, int bytes) {
      if (closed) {
        return;
      }
      if (waiting.isEmpty()) {
        emptied = new CompletableFuture<>();
        oldestEnd = lastOffset;
      }
      waiting.add(new Answer(lastOffset, bytes));
      held.addAndGet(bytes);
    }

    /** Records that all records up to this offset have been emitted. */
    public void markEmitted(long offset) {
      if (offset >= oldestEnd) {
        release(offset);
      }
    }

    private synchronized void release(long offset) {
      while (!waiting.isEmpty() && waiting.peek().lastOffset() <= offset) {
        held.addAndGet(-waiting.remove().bytes());
      }
      oldestEnd = waiting.isEmpty() ? Long.MAX_VALUE : waiting.peek().lastOffset();
      if (waiting.isEmpty()) {
        emptied.complete(Done.getInstance());
      }
    }

    /** Releases all memory of a partition that will emit no further records. */
    public synchronized void close() {
      if (!closed) {
        closed = true;
        release(Long.MAX_VALUE);
        partitions.decrementAndGet();
      }
    }
  }
}
