package io.tidemark.client.internal.core.session;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.OperationKind;
import java.nio.ByteBuffer;
import java.util.function.IntUnaryOperator;

/**
 * One serialized command or query that a client submits to a state machine or to the replicated
 * journal, with its timeout and the callback for its result.
 *
 * @param kind whether this is a command, a query (and with which consistency), or a watch, which is
 *     a long poll for the next change. A linearizable query waits for the client's earlier commands
 *     to the same partition
 * @param partitionOf computes the target partition from the topic's number of partitions
 * @param body the serialized request, which only the receiver interprets. It must not be modified
 * @param position a log offset, or 0 if none applies. A query's reply reflects at least the records
 *     below this offset, and those that the client has already seen. A watch waits for a change at
 *     or above this offset
 * @param timeoutNanos the time limit for all attempts together
 */
public record SessionOperation(
    OperationKind kind,
    IntUnaryOperator partitionOf,
    ByteBuffer body,
    long position,
    long timeoutNanos,
    Callback callback) {

  public SessionOperation withCallback(Callback newCallback) {
    return new SessionOperation(kind, partitionOf, body, position, timeoutNanos, newCallback);
  }

  /** Where a callback runs. */
  public enum Delivery {
    /** On the client's thread. It must not block, and runs none of the application's code. */
    DIRECT,
    /** On the application's threads. If the callback blocks, later results can overtake it. */
    POOLED,
    /** On the application's threads, after the earlier results of this kind. */
    ORDERED
  }

  /** Receives an operation's reply or its failure, exactly once. Its methods must not throw. */
  public interface Callback {
    /** Returns on which thread, and in which order, this callback is to be run. */
    default Delivery delivery() {
      return Delivery.DIRECT;
    }

    /**
     * Returns whether the caller has stopped waiting for the result. It is called on the client's
     * thread.
     */
    default boolean isAbandoned() {
      return false;
    }

    /**
     * Receives the serialized reply of a successful operation.
     *
     * @param position the reply reflects all records below this offset
     */
    void onReply(ByteBuffer reply, long position);

    /**
     * Receives the error of a failed operation.
     *
     * @param outcomeUnknown whether the command may have run; false if it did not run and never
     *     will
     */
    void onFailure(ErrorCode error, boolean outcomeUnknown, String reason);
  }
}
