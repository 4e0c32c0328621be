package io.tidemark.internal.kafka.common;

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
  private Send answer;
  private boolean mustNotBeOvertaken;
  private volatile Outcome outcome = Outcome.OPEN;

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

  public boolean holdsBackLater() {
    return mustNotBeOvertaken && !isAnswered();
  }

  public boolean isSilent() {
    return outcome == Outcome.SILENCE;
  }

  public boolean closes() {
    return outcome == Outcome.CLOSE;
  }

  public Send answer() {
    return answer;
  }

  public void release() {
    release.run();
  }
}
