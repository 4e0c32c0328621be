package io.tidemark.internal.retry;

/** The one counter of an actor. So an answer to an earlier role never fits a later request. */
public final class RequestIdGenerator {
  private long next;

  public RequestIdGenerator(long first) {
    this.next = first;
  }

  public long next() {
    return next++;
  }
}
