package io.tidemark.retry;

/** The one counter of an actor. So an answer to an earlier role never fits a later request. */
public final class RequestIds {
  private long next;

  public RequestIds(long first) {
    this.next = first;
  }

  public long next() {
    return next++;
  }
}
