package io.tidemark.entities.internal.reader;

import io.tidemark.cluster.internal.journal.ScanFilter;
import io.tidemark.internal.memory.MemoryAccount;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** All running queries of a node on one journal. A pure core, which is not thread-safe. */
final class QueryFeedCore {
  /** So long, a query waits until all its positions are verified. A lost one then emits nothing. */
  private static final Duration VERIFY = Duration.ofSeconds(2);

  private final ScanPort port;
  private final List<PartitionCursors> partitions = new ArrayList<>();
  private final QueryBufferBudget buffers;

  /**
   * @param memory for the records that wait for all queries together
   */
  QueryFeedCore(int partitionCount, MemoryAccount memory, ScanPort port) {
    this.port = port;
    this.buffers =
        new QueryBufferBudget(memory, it -> partitions.get(it.partition).tail.detach(it));
    for (int i = 0; i < partitionCount; i++) {
      partitions.add(new PartitionCursors(i, port, buffers));
    }
  }

  /**
   * @param wake runs once after a poll without a result, when another poll is due. It must not call
   *     the core
   */
  Feed open(
      ScanFilter filter, Map<Integer, QueryStartPosition> from, QueryMode reach, Runnable wake) {
    Feed feed = new Feed(wake);
    from.forEach(
        (partition, at) ->
            feed.cursors.add(new QueryCursor(partition, at, filter, reach, feed::wake)));
    buffers.cursors += from.size();
    return feed;
  }

  PurgeLease lease(int partition) {
    return partitions.get(partition).lease;
  }

  /** The records of one query. Its partitions take turns. */
  final class Feed {
    private final List<QueryCursor> cursors = new ArrayList<>();
    private final Runnable wake;
    private boolean waits;
    private int turn;
    private boolean hasBegun;
    private boolean isVerifying;

    private Feed(Runnable wake) {
      this.wake = wake;
    }

    private void wake() {
      if (waits) {
        waits = false;
        wake.run();
      }
    }

    /**
     * Returns null if there is nothing now. Then look at {@link #failure} and {@link #hasEnded}.
     */
    ScanResult poll() {
      boolean mayEmit = failure() == null && (hasBegun || begin());
      for (int i = 0; mayEmit && i < cursors.size(); i++) {
        turn = (turn + 1) % cursors.size();
        QueryCursor cursor = cursors.get(turn);
        PartitionCursors partition = partitions.get(cursor.partition);
        ScanResult found = partition.take(cursor);
        if (found != null) {
          return found;
        }
        if (!buffers.isHalfFull() || cursors.stream().allMatch(it -> it.buffer.isEmpty())) {
          partition.fill(cursor);
        }
      }
      waits = true;
      return null;
    }

    private boolean begin() {
      hasBegun = cursors.stream().allMatch(it -> it.isVerified || it.read.offset() == 0);
      if (!hasBegun && !isVerifying) {
        isVerifying = true;
        cursors.forEach(it -> partitions.get(it.partition).fill(it));
        port.later(
            VERIFY,
            () -> {
              hasBegun = true;
              wake();
            });
      }
      return hasBegun;
    }

    /** Null unless it has failed. */
    Throwable failure() {
      for (QueryCursor cursor : cursors) {
        if (cursor.failure != null) {
          return cursor.failure;
        }
      }
      return null;
    }

    boolean hasEnded() {
      return cursors.stream().allMatch(it -> it.hasReadAll() && it.buffer.isEmpty());
    }

    void close() {
      waits = false;
      cursors.forEach(it -> partitions.get(it.partition).close(it));
      buffers.cursors -= cursors.size();
    }
  }
}
