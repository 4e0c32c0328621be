package io.tidemark.internal.kafka.common;

import org.apache.kafka.common.network.Send;

/** One request and its answer. It is answered once, on any thread. */
public final class RequestExchange {
  private enum Outcome {
    OPEN,
    ANSWER,
    SILENCE,
    CLOSE
  }

  private final Runnable done;
  private final Runnable release;
  private Send answer;
  private boolean mustNotBeOvertaken;
  private volatile Outcome outcome = Outcome.OPEN;

  public RequestExchange(Runnable done, Runnable release) {
    this.done = done;
    this.release = release;
  }

  public void answer(Send send) {
    answer = send;
    end(Outcome.ANSWER);
  }

  /** The client waits for nothing. */
  public void completeWithoutResponse() {
    end(Outcome.SILENCE);
  }

  /** The only way to say something to a client that waits for nothing. */
  public void closeConnection() {
    end(Outcome.CLOSE);
  }

  private void end(Outcome how) {
    outcome = how;
    done.run();
  }

  public boolean isAnswered() {
    return outcome != Outcome.OPEN;
  }

  /** The connection's next request is read only after this one's end. For the loop's thread. */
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
