package io.tidemark.internal.kafka.common;

import org.jspecify.annotations.Nullable;
import org.apache.kafka.common.network.Send;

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
    OPEN,
    ANSWER,
    SILENCE,
    CLOSE
  }

  private final Runnable onCompleted;
  private final Runnable release;
  private @Nullable Send answer;
  private boolean mustNotBeOvertaken;
  private volatile Outcome outcome = Outcome.OPEN;

  /**
   * Creates the exchange for a request that is about to be handled.
   *
   * @param onCompleted runs on the thread that completes the exchange
   * @param release returns the request's receive buffer to the pool
   */
  public RequestExchange(Runnable onCompleted, Runnable release) {
    this.onCompleted = onCompleted;
    this.release = release;
  }

  public void answer(Send send) {
    answer = send;
    end(Outcome.ANSWER);
  }

  /** Completes a request for which the client expects no response. */
  public void completeWithoutResponse() {
    end(Outcome.SILENCE);
  }

  /** Closes the connection, which is the only way to report an error to a producer with acks=0. */
  public void closeConnection() {
    end(Outcome.CLOSE);
  }

  private void end(Outcome how) {
    outcome = how;
    onCompleted.run();
  }

  public boolean isAnswered() {
    return outcome != Outcome.OPEN;
  }

  /**
   * Stops reading from the connection until this request completes. Only the network thread may
   * call it.
   */
  public void holdBackLater() {
    mustNotBeOvertaken = true;
  }

  /** Returns whether the connection's later requests must still wait for this request to complete. */
  public boolean holdsBackLater() {
    return mustNotBeOvertaken && !isAnswered();
  }

  public boolean isSilent() {
    return outcome == Outcome.SILENCE;
  }

  public boolean closes() {
    return outcome == Outcome.CLOSE;
  }

  /** Returns the encoded response. The exchange must have been completed with a response. */
public Send answer() {
if (answer == null) { throw new IllegalStateException("the request has not been completed with a response"); }
return answer; }

/** Returns the size of the encoded response, or 0 if the exchange is pending or has no response. */
public long responseBytes() {
// Reading the volatile outcome first makes the response visible to this thread.
return isAnswered() && answer != null ? answer.size() : 0; }

  public void release() {
    release.run();
  }
}
