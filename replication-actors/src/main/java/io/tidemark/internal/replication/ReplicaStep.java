package io.tidemark.internal.replication;

import io.tidemark.internal.protocol.replica.ReplicaResponse;
import java.util.ArrayList;
import java.util.List;

/**
 * The context that is passed through the replication logic while it handles one input, such as a
 * request or a completed write. It supplies the current time and collects the effects to execute
 * afterwards, so that the logic needs neither a clock nor I/O.
 */
public final class ReplicaStep {
  private final long now;
  private final List<ReplicaEffect> effects = new ArrayList<>();

  /**
   * Begins a step at the given time.
   *
   * @param now monotonic time in nanoseconds, not negative
   */
  public ReplicaStep(long now) {
    this.now = now;
  }

  /** Returns the monotonic time of this step in nanoseconds. */
  public long now() {
    return now;
  }

  public void add(ReplicaEffect effect) {
    effects.add(effect);
  }

  /** Adds the effect that responds to the request which the token identifies. */
  public void respond(long token, ReplicaResponse response) {
    add(new ReplicaEffect.Respond(token, response));
  }

  /** Returns the effects, in the order in which they must be executed. */
  public List<ReplicaEffect> effects() {
    return effects;
  }
}
