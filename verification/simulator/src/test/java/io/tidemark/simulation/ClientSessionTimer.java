package io.tidemark.simulation;

import io.tidemark.client.internal.core.session.SessionCore;

/**
 * Wakes a simulated client at the next deadline of its {@link SessionCore}, the client logic for
 * state machines and the entity journal, so that it can send the requests that are due. It replaces
 * a real client's timer with an event in virtual time.
 */
public final class ClientSessionTimer {
  private long scheduledAtNanos;

  public void set(Simulation sim, SessionCore core, Runnable flush) {
    long deadlineNanos = core.nextDeadline();
    if (deadlineNanos != Long.MAX_VALUE
        && (deadlineNanos < scheduledAtNanos || scheduledAtNanos <= sim.now)) {
      scheduledAtNanos = deadlineNanos;
      sim.clients.after(deadlineNanos - sim.now, "a request is due", flush);
    }
  }
}
