package io.tidemark.internal.kafka.common;

import org.apache.kafka.common.network.Send;
import org.jspecify.annotations.Nullable;

/**
 * Carries the outcome of one Kafka request from its handler to the thread that serves the clients'
 * connections. Requests can complete in any order, so that thread queues one exchange per request,
 * and sends the responses of each connection in request order.
 *
 * <p>The handler completes the exchange exactly once, from any thread: with a response, without a
 * response (for {@code acks=0}), or by asking for the connection to be closed.
 */
public final class RequestExchange {
  private enum Outcome {
    PENDING,
    RESPONSE,
    NO_RESPONSE,
    CLOSE_CONNECTION
  }

  private final Runnable onCompleted;
  private final Runnable releaseBuffer;
  private @Nullable Send response;
  private boolean mustNotBeOvertaken;
  private volatile boolean isConnectionOpen = true;
  private volatile Outcome outcome = Outcome.PENDING;

  /**
   * Creates the exchange for a request that is about to be handled.
   *
   * @param onCompleted runs on the thread that completes the exchange
   * @param releaseBuffer returns the request's receive buffer to the pool
   */
  public RequestExchange(Runnable onCompleted, Runnable releaseBuffer) {
    this.onCompleted = onCompleted;
    this.releaseBuffer = releaseBuffer;
  }

  public void completeWithResponse(Send send) {
    response = send;
    complete(Outcome.RESPONSE);
  }

  /** Completes a request for which the client expects no response. */
  public void completeWithoutResponse() {
    complete(Outcome.NO_RESPONSE);
  }

  /** Closes the connection, which is the only way to report an error to a producer with acks=0. */
  public void closeConnection() {
    complete(Outcome.CLOSE_CONNECTION);
  }

  private void complete(Outcome result) {
    outcome = result;
    onCompleted.run();
  }

  public boolean isCompleted() {
    return outcome != Outcome.PENDING;
  }

  /**
   * Stops reading from the connection until this request completes. Only the network thread may
   * call it.
   */
  public void blockLaterRequests() {
    mustNotBeOvertaken = true;
  }

  /**
   * Returns whether the connection's later requests must still wait for this request to complete.
   */
  public boolean blocksLaterRequests() {
    return mustNotBeOvertaken && !isCompleted();
  }

  public boolean isCompletedWithoutResponse() {
    return outcome == Outcome.NO_RESPONSE;
  }

  public boolean closesConnection() {
    return outcome == Outcome.CLOSE_CONNECTION;
  }

  /** Returns the encoded response. The exchange must have been completed with a response. */
  public Send response() {
    if (response == null) {
      throw new IllegalStateException("the request has not been completed with a response");
    }
    return response;
  }

  /**
   * Returns the size of the encoded response, or 0 if the exchange is pending or has no response.
   */
  public long responseBytes() {
    // Reading the volatile outcome first makes the response visible to this thread.
    return isCompleted() && response != null ? response.size() : 0;
  }

  /** Records that the connection has closed, as it does when a client gives up a request. */
  public void markConnectionClosed() {
    isConnectionOpen = false;
  }

  /** Returns whether the client could still receive the response. Any thread may call it. */
  public boolean isConnectionOpen() {
    return isConnectionOpen;
  }

  public void releaseReceiveBuffer() {
    releaseBuffer.run();
  }
}
