package io.tidemark.entities.internal.reader;

import io.tidemark.internal.entityjournal.ScanFilter;
import io.tidemark.internal.memory.MemoryAccount;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Supplies records to all persistence queries that run on one node against one replicated journal.
 * Managing them together lets them share their reads of new records and one memory limit.
 *
 * <p>Each query opens a {@link Feed}, its handle for taking records, which polls the query's
 * partitions round-robin. All I/O and timing go through the interface {@link ScanPort}, so this
 * logic can be tested deterministically. This class is not thread-safe.
 */
final class QueryFeedCore {
  /**
   * How long a query waits for its start positions to be verified in all partitions. The wait lets
   * a query with an invalid offset fail before it emits anything, and the limit keeps an
   * unavailable partition from blocking the others.
   */
  private static final Duration VERIFICATION_TIMEOUT = Duration.ofSeconds(2);

  private final ScanPort port;
  private final List<PartitionCursors> partitions = new ArrayList<>();
  private final QueryBufferBudget buffers;

  /**
   * Creates the core for a journal with the given number of partitions.
   *
   * @param memory the account for the buffered records of all queries
   */
  QueryFeedCore(int partitionCount, MemoryAccount memory, ScanPort port) {
    this.port = port;
    this.buffers =
        new QueryBufferBudget(memory, it -> partitions.get(it.partition).tailReader.detach(it));
    for (int i = 0; i < partitionCount; i++) {
      partitions.add(new PartitionCursors(i, port, buffers));
    }
  }

  /**
   * Registers a query with its start position in each partition that it reads, and returns the feed
   * from which it takes its records.
   *
   * @param wake called once after an empty poll, when the query should poll again. It must not call
   *     back into this class
   */
  Feed open(
      ScanFilter filter,
      Map<Integer, QueryStartPosition> startPositions,
      QueryMode mode,
      Runnable wake) {
    Feed feed = new Feed(wake);
    startPositions.forEach(
        (partition, start) ->
            feed.cursors.add(new QueryCursor(partition, start, filter, mode, feed::wakeIfWaiting)));
    buffers.registerCursors(startPositions.size());
    return feed;
  }

  PurgeLease purgeLease(int partition) {
    return partitions.get(partition).purgeLease;
  }

  /** The records of one query. Its partitions take turns. */
  final class Feed {
    private final List<QueryCursor> cursors = new ArrayList<>();
    private final Runnable wake;
    private boolean isWaiting;
    private int cursorIndex;
    private boolean isReadyToEmit;
    private boolean isVerifying;

    private Feed(Runnable wake) {
      this.wake = wake;
    }

    /** Sets the check of each partition's pages. Call this before the first poll. */
    Feed withPageChecks(IntFunction<PageCheck> checkOfPartition) {
      cursors.forEach(it -> it.pageCheck = checkOfPartition.apply(it.partition));
      return this;
    }

    private void wakeIfWaiting() {
      if (isWaiting) {
        isWaiting = false;
        wake.run();
      }
    }

    /**
     * Returns the next result, or null if none is available. After null, check {@link #failure} and
     * {@link #hasEnded}.
     */
    @Nullable ScanResult poll() {
      boolean mayEmit = failure() == null && (isReadyToEmit || verifyStartPositions());
      for (int i = 0; mayEmit && i < cursors.size(); i++) {
        cursorIndex = (cursorIndex + 1) % cursors.size();
        QueryCursor cursor = cursors.get(cursorIndex);
        PartitionCursors partition = partitions.get(cursor.partition);
        ScanResult scanResult = partition.poll(cursor);
        if (scanResult != null) {
          return scanResult;
        }
        // When memory is scarce, read more only after the query has used up all its buffers.
        if (!buffers.isHalfFull() || cursors.stream().allMatch(QueryCursor::isBufferEmpty)) {
          partition.fillBuffer(cursor);
        }
      }
      isWaiting = true;
      return null;
    }

    /**
     * Starts verifying the query's start positions if necessary, and returns whether the query may
     * emit records.
     */
    private boolean verifyStartPositions() {
      isReadyToEmit =
          cursors.stream().allMatch(it -> it.isVerified() || it.readPosition().offset() == 0);
      if (!isReadyToEmit && !isVerifying) {
        isVerifying = true;
        cursors.forEach(it -> partitions.get(it.partition).fillBuffer(it));
        port.schedule(
            VERIFICATION_TIMEOUT,
            () -> {
              isReadyToEmit = true;
              wakeIfWaiting();
            });
      }
      return isReadyToEmit;
    }

    /** Returns the error of a partition whose cursor has failed, or null if none has. */
    @Nullable Throwable failure() {
      for (QueryCursor cursor : cursors) {
        if (cursor.failure() != null) {
          return cursor.failure();
        }
      }
      return null;
    }

    /** Returns whether a current query has taken all its records. A live query never ends. */
    boolean hasEnded() {
      return cursors.stream().allMatch(it -> it.hasReadAll() && it.isBufferEmpty());
    }

    void close() {
      isWaiting = false;
      cursors.forEach(it -> partitions.get(it.partition).close(it));
      buffers.unregisterCursors(cursors.size());
    }
  }
}
