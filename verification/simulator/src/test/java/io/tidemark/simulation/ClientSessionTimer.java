package io.tidemark.simulation;

import io.tidemark.client.internal.core.session.SessionCore;

/**
 * Wakes a simulated client at the next deadline of its {@link SessionCore}, the client logic for
 * state machines and the entity journal, so that it can send the requests that are due. It replaces
 * a real client's timer with an event in virtual time.
 */
public final class ClientSessionTimer {
  private long due;

  public void set(Simulation sim, SessionCore core, Runnable flush) {
    long at = core.nextDeadline();
    if (at != Long.MAX_VALUE && (at < due || due <= sim.now)) {
      due = at;
      sim.clients.after(at - sim.now, "a request is due", flush);
    }
  }
}
