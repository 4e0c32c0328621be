package io.tidemark.internal.coordinator;

import io.tidemark.internal.protocol.Request;
import java.util.List;

/**
 * An action, such as appending records or replying to a client, that a {@code Coordinator} returns
 * to its caller because it performs no I/O itself. A coordinator runs on a partition's leader, and
 * stores state such as consumer groups or transactions in that partition.
 */
public sealed interface CoordinatorEffect<A, R> {

  /**
   * Writes these records in order with acks=all. Report the result with {@code
   * handleAppendCommitted} or {@code handleAppendRejected}, or with {@code stop} when it is
   * unknown. Report them in order. Only {@link CoordinatorShard#pacesAppends} allows several at a
   * time.
   */
  record Append<A, R>(List<R> records) implements CoordinatorEffect<A, R> {}

  /**
   * Reads committed records from this offset on, or from the log start offset if the offset is −1.
   */
  record Read<A, R>(long offset) implements CoordinatorEffect<A, R> {}

  /** Sends a request to its handler. Report exactly one response with {@code handleResponse}. */
  record SendRequest<A, R>(long requestId, Request<?> request) implements CoordinatorEffect<A, R> {}

  record Reply<A, R>(long token, A response) implements CoordinatorEffect<A, R> {}

  /** Deletes the records before this offset, which are all committed and no longer needed. */
  record DeleteBefore<A, R>(long offset) implements CoordinatorEffect<A, R> {}

  record Warn<A, R>(String message) implements CoordinatorEffect<A, R> {}
}
