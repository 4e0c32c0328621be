package io.tidemark.internal.coordinator;

import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the logic of a coordinator ({@code CoordinatorShard}), for example for consumer groups or
 * transactions, append records to the partition that stores its state, and send requests without
 * performing I/O. Records are queued and written in batches, and a request is sent only after the
 * records before it are committed.
 *
 * @param <R> type of records
 */
public interface CoordinatorLog<R> {
  /**
   * Queues a record for the next write to the log.
   *
   * @param record called when the record is written, so that it contains all changes until then
   */
  default void append(Supplier<R> record) {
    appendAll(() -> List.of(record.get()));
  }

  /**
   * Queues one or more consecutive records, like {@link #append}. They are not written atomically,
   * so a crash may keep only the first of them.
   */
  void appendAll(Supplier<List<R>> records);

  /**
   * Sends a request to the controller, a leader or another coordinator, when all records appended
   * so far are committed.
   *
   * @param callback gets exactly one response, perhaps a timeout, unless this coordinator stops
   *     first
   * @param <T> type of the response
   */
  <T extends Response> void sendAfterCommit(Request<T> request, Consumer<T> callback);

  /**
   * Wraps deferred work so that it is attributed to the current request. If the work throws, that
   * request fails.
   */
  default Runnable bindToCurrentRequest(Runnable work) {
    return work;
  }

  /** Logs a warning for the operator. */
  void warn(String message);

  /**
   * Reserves heap before the state grows. Returns null on success, or the reason why the node has
   * no memory left.
   */
  default @Nullable String reserveHeap(long heapBytes) {
    return null;
  }
}
