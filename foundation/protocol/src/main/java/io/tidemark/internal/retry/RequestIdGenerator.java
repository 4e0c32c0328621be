package io.tidemark.internal.retry;

/**
 * Generates increasing request IDs, with which a sender matches responses to its requests.
 * Components that receive their responses in the same way must share one instance, so that a late
 * response cannot match a newer request. For example, a replica keeps its instance when it changes
 * between follower and leader.
 */
public final class RequestIdGenerator {
  private long nextId;

  public RequestIdGenerator(long firstId) {
    this.nextId = firstId;
  }

  public long next() {
    return nextId++;
  }
}
