package io.tidemark.internal.retry;

/**
 * Tracks the ID and the next retry time of one outstanding request. The request is open from the
 * first {@link #beginAttempt} until {@link #complete}, after which the instance can be used for the
 * next one.
 *
 * <p>Invariant: all attempts of a request have the same ID, and no other request has it. A response
 * therefore counts even if it arrives after a retry, so a slow receiver still makes progress.
 * Because the response may be as old as the first attempt, do not use this class where its age
 * matters, as for a lease.
 */
public final class RetryState {

  private final RequestIdGenerator ids;
  private long requestId;
  private boolean open;
  private long nextSendAt;

  public RetryState(RequestIdGenerator ids) {
    this.ids = ids;
  }

  /**
   * Records that an attempt is being sent, and returns its request ID. The first attempt gets a new
   * ID, which retries reuse.
   *
   * @param retryAt when to retry if no response has arrived
   */
  public long beginAttempt(long retryAt) {
    if (!open) {
      requestId = ids.next();
    }
    open = true;
    nextSendAt = retryAt;
    return requestId;
  }

  /** Sets the time of the next attempt. An open request stays open and keeps its ID. */
  public void retryAt(long time) {
    nextSendAt = time;
  }

  /**
   * Closes the request, because its response has arrived or it is obsolete. Later responses are
   * ignored.
   *
   * @param nextRequestAt when the next request is due
   */
  public void complete(long nextRequestAt) {
    open = false;
    nextSendAt = nextRequestAt;
  }

  /** Returns whether a response with this request ID belongs to the open request. */
  public boolean awaitsResponse(long responseId) {
    return open && responseId == requestId;
  }

  public boolean isOpen() {
    return open;
  }

  /** Returns whether it is time to send, either a retry or the next request. */
  public boolean isDue(long now) {
    return now >= nextSendAt;
  }

  /** Returns whether an open request is due for a retry. */
  public boolean isRetryDue(long now) {
    return open && isDue(now);
  }

  /** Returns when the next retry or the next request is to be sent. */
  public long nextSendAt() {
    return nextSendAt;
  }
}
