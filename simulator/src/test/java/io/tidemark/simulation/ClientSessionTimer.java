package io.tidemark.simulation;

import io.tidemark.client.internal.core.session.SessionCore;

/** The deadline of a client's {@link SessionCore}. */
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
