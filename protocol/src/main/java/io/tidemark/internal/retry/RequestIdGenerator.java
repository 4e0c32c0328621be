package io.tidemark.internal.retry;

/**
 * Generates the request IDs of one actor. All parts of the actor share one instance, so that a late
 * response never matches a newer request, even after a replica has changed between follower and
 * leader.
 */
public final class RequestIdGenerator {
  private long next;

  public RequestIdGenerator(long first) {
    this.next = first;
  }

  public long next() {
    return next++;
  }
}
