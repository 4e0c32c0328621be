package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.Simulation.US;

import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The network between a simulation's nodes and clients. Messages between two endpoints normally
 * arrive in order after a short random delay, but some are lost, duplicated or overtaken.
 *
 * <p>Faults can block a link in one or both directions ({@link #disconnect}), or add much more loss
 * and reordering for a while ({@link #startStorm}). Scenario tests use {@link #hold} and {@link
 * #release} to force a particular order of messages.
 */
public final class SimulatedNetwork {
  /** The endpoint that all clients share. A node's endpoint is its ID. */
  public static final int CLIENT_ENDPOINT = 0;

  private static final double ECHO = 0.5;

  private final Simulation sim;
  private final SeededRandom random;
  private final long[][] disconnectedUntil;
  private final long[][] lastArrival;
  private final long[][] latency;
  public long jitter = 1_500 * US;
  private double drop;
  private double duplicate;
  private double late;
  private boolean suppressesDuplicates;
  private long stormUntil;
  private double stormDrop;
  private double stormDuplicate;
  private long stormDelay;
  private Predicate<Object> holding = message -> false;
  public final List<Runnable> held = new ArrayList<>();

  /**
   * Creates a network with the run's rates of lost, duplicated and late messages.
   *
   * @param endpoints the number of endpoints: one per node, and endpoint 0 for all clients
   */
  SimulatedNetwork(Simulation sim, SeededRandom random, int endpoints) {
    this.sim = sim;
    this.random = random;
    this.disconnectedUntil = new long[endpoints][endpoints];
    this.latency = new long[endpoints][endpoints];
    this.lastArrival = new long[endpoints][endpoints];
    this.drop = sim.mix.rates().drop();
    this.duplicate = sim.mix.rates().duplicate();
    this.late = sim.mix.rates().late();
  }

  /** Drops the messages in one direction of a link for this long. */
  public void disconnect(int from, int to, long nanos) {
    disconnectedUntil[from][to] = sim.now + nanos;
  }

  /** Disconnects the node from all other nodes in both directions. Clients still reach it. */
  public void isolate(int node, long nanos) {
    for (int other = 1; other < disconnectedUntil.length; other++) {
      if (other != node) {
        disconnect(node, other, nanos);
        disconnect(other, node, nanos);
      }
    }
  }

  /** Sets a permanent latency for both directions of a link. */
  public void setLatency(int one, int other, long nanos) {
    latency[one][other] = nanos;
    latency[other][one] = nanos;
  }

  void startStorm(double dropped, double duplicated, long delay, long nanos) {
    stormUntil = sim.now + nanos;
    stormDrop = dropped;
    stormDuplicate = duplicated;
    stormDelay = delay;
  }

  /** Runs an action whose messages arrive at most once, as on a Kafka client's connection. */
  void withoutDuplicates(Runnable sending) {
    suppressesDuplicates = true;
    sending.run();
    suppressesDuplicates = false;
  }

  /** Holds back all matching messages until {@link #release} is called. */
  public void hold(Predicate<Object> condition) {
    holding = condition;
  }

  boolean maybeHold(Object message, Runnable delivery) {
    return holding.test(message) && held.add(delivery);
  }

  public void release() {
    holding = message -> false;
    held.forEach(Runnable::run);
    held.clear();
  }

  void heal() {
    for (long[] row : disconnectedUntil) {
      java.util.Arrays.fill(row, 0);
    }
    drop = 0;
    duplicate = 0;
    late = 0;
    stormUntil = 0;
  }

  boolean isDisconnected(int from, int to) {
    return disconnectedUntil[from][to] > sim.now;
  }

  /**
   * Sends a message, which may be held back, lost, delayed or duplicated.
   *
   * @param message the message, as the trace and the condition of {@link #hold} see it
   * @param delivery runs each time the message arrives
   */
  void send(int from, int to, Object message, Runnable delivery) {
    if (maybeHold(message, () -> send(from, to, message, delivery))) {
      return;
    }
    boolean storm = stormUntil > sim.now;
    if (isDisconnected(from, to)) {
      sim.coverage.count("message-cut");
      return;
    }
    if (random.happens(storm ? stormDrop + drop : drop)) {
      sim.coverage.count("message-dropped");
      return;
    }
    transmit(from, to, message, delivery, storm);
    if (!suppressesDuplicates && random.happens(storm ? stormDuplicate + duplicate : duplicate)) {
      sim.coverage.count("message-duplicated");
      transmit(from, to, message, delivery, storm);
    }
  }

  /** May deliver a late duplicate of an earlier message, as can happen after a reconnect. */
  void maybeSendLateDuplicate(int from, int to, Object message, Runnable delivery) {
    if (random.happens(drop > 0 ? ECHO : 0) && !isDisconnected(from, to)) {
      sim.coverage.count("message-echoed");
      scheduleDelivery(sim.now + 5 * MS + random.below(500 * MS), from, to, message, delivery);
    }
  }

  private void transmit(int from, int to, Object message, Runnable delivery, boolean storm) {
    long delay = latency[from][to] + 50 * US + random.below(jitter);
    if (storm) {
      delay += random.below(stormDelay);
    }
    delay += sim.drawExtraDelay(from, random) + sim.drawExtraDelay(to, random);
    if (random.happens(late)) {
      sim.coverage.count("message-late");
      delay += random.below(random.happens(0.5) ? 300 * MS : 4_000 * MS);
    } else if (!storm) {
      delay = Math.max(delay, lastArrival[from][to] - sim.now);
      lastArrival[from][to] = sim.now + delay;
    }
    scheduleDelivery(sim.now + delay, from, to, message, delivery);
  }

  private void scheduleDelivery(long at, int from, int to, Object message, Runnable delivery) {
    sim.scheduler.add(
        at,
        Kind.DELIVERY,
        to,
        message,
        () -> {
          long resumes = sim.pausedUntil(to);
          if (isDisconnected(from, to)) {
            sim.coverage.count("message-cut");
          } else if (resumes > sim.now) {
            scheduleDelivery(resumes, from, to, message, delivery);
          } else {
            delivery.run();
          }
        });
  }
}
