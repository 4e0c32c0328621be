package io.tidemark.internal.retry;

/**
 * Tracks the ID and the next retry time of one outstanding request. The request is open from the
 * first {@link #send} until {@link #end}, after which the instance can be used for the next one.
 *
 * <p>Invariant: all attempts of a request have the same ID, and no other request has it. A response
 * therefore counts even if it arrives after a retry, so a slow receiver still makes progress.
 * Because the response may be as old as the first attempt, do not use this class where its age
 * matters, as for a lease.
 */
public final class RetryState {
  public static final long NEVER = Long.MAX_VALUE;

  private final RequestIdGenerator ids;
  private long id;
  private boolean open;
  private long dueAt;

  public RetryState(RequestIdGenerator ids) {
    this.ids = ids;
  }

  /** Returns the ID for an attempt that is sent now. */
  public long send(long repeatAt) {
    id = open ? id : ids.next();
    open = true;
    dueAt = repeatAt;
    return id;
  }

  /** Sets the time of the next attempt. An open request stays open and keeps its ID. */
  public void retryAt(long time) {
    dueAt = time;
  }

  /** Closes the request, because it is answered or obsolete. Later responses are ignored. */
  public void end(long nextAt) {
    open = false;
    dueAt = nextAt;
  }

  public boolean awaits(long answeredId) {
    return open && answeredId == id;
  }

  public boolean isOpen() {
    return open;
  }

  public boolean isDue(long now) {
    return now >= dueAt;
  }

  /** Returns whether an open request is due for a retry. */
  public boolean isLate(long now) {
    return open && isDue(now);
  }

  public long dueAt() {
    return dueAt;
  }
}
