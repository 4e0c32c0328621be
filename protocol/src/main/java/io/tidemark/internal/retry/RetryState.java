package io.tidemark.internal.retry;

/**
 * One question at a time: its ID, and when to send it again. A question is open from its first
 * {@link #send} until {@link #end}, also during a pause between attempts.
 *
 * <p>Invariant: all attempts of a question have one ID, and no other question has it. So a receiver
 * that is slower than an attempt's time-out is still heard. The answer may be as old as the first
 * attempt: do not use this class where its age matters, as for a lease.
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

  /** Moves the next attempt. An open question stays open. */
  public void retryAt(long time) {
    dueAt = time;
  }

  /** The question is answered, or has changed. Further answers to it do not count. */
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

  /** Returns whether an open question must be repeated. */
  public boolean isLate(long now) {
    return open && isDue(now);
  }

  public long dueAt() {
    return dueAt;
  }
}
