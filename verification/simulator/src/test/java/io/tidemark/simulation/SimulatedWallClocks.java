package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.clock.AgreedTime;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.simulation.engine.SeededRandom;

/**
 * Provides the time of day on each simulated node. All clocks show the virtual time, except that a
 * fault can set one node's clock wrong by days. The nodes agree on a common time, so one wrong
 * clock must not fire timers or expire data early. Only one node per run is affected.
 */
public final class SimulatedWallClocks {
  /** One day, which is far longer than any run. */
  public static final long DAY_MS = 86_400_000;

  private final Simulation sim;
  private SimulatedNode wrong;
  private long errorMs;
  private long wrongUntil;

  SimulatedWallClocks(Simulation sim) {
    this.sim = sim;
  }

  /**
   * Sets a node's clock two days ahead or back. The error survives restarts, and is sometimes
   * permanent.
   */
  void injectWrongClock(SimulatedNode node, SeededRandom salt) {
    long nanos = salt.happens(0.5) ? salt.below(8_000 * MS) : Long.MAX_VALUE / 2;
    set(wrong == null ? node : wrong, (salt.happens(0.7) ? 2 : -2) * DAY_MS, nanos);
  }

  public void set(SimulatedNode node, long aheadMs, long forNanos) {
    wrong = node;
    errorMs = aheadMs;
    wrongUntil = sim.now + forNanos;
  }

  long localTimeMs(SimulatedNode node) {
    return sim.now / MS + (node == wrong && sim.now < wrongUntil ? errorMs : 0);
  }

  /**
   * Returns the cluster's agreed time as this broker knows it, plus any jump that a scenario test
   * has set.
   */
  AgreedTime agreedTime(SimulatedBroker broker) {
    long ownMs = localTimeMs(broker.node());
    AgreedTime it = broker.core().clockOffsets().timeAt(broker.node().clock(), ownMs);
    long jump = sim.wallClockJumpMs;
    return new AgreedTime(it.earliestMs() + jump, it.latestMs() + jump, it.isKnown());
  }

  /**
   * Ends the fault if the controller's time comes from the wrong clock alone, which no protocol
   * could detect. Returns true if the response with that time must be dropped.
   */
  boolean endFaultIfUndetectable(ControllerResponse response) {
    boolean ends =
        response instanceof ControllerResponse.HeartbeatAnswered it
            && it.time().clocks() == 1
            && Math.abs(it.time().earliestMs()) > DAY_MS;
    wrongUntil = ends ? 0 : wrongUntil;
    return ends;
  }
}
