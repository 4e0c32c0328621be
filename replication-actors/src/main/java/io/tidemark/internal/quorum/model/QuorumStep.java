package io.tidemark.internal.quorum.model;

import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaStep;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The context in which the controller quorum's Raft logic processes one input. It supplies the
 * current time and seeded random numbers, and collects the resulting effects, so that the logic
 * stays deterministic and free of I/O.
 */
public final class QuorumStep {
  private final long now;
  private final List<QuorumEffect> effects = new ArrayList<>();
  private long entropy;

  public QuorumStep(long now, long entropy) {
    this.now = now;
    this.entropy = entropy;
  }

  /** Returns the time of this step on the monotonic clock, in nanoseconds. */
  public long now() {
    return now;
  }

  public void add(QuorumEffect effect) {
    effects.add(effect);
  }

  public List<QuorumEffect> effects() {
    return effects;
  }

  /**
   * Runs replication code that the quorum shares with partitions, and adds its effects to this
   * step.
   */
  public void replicate(Consumer<ReplicaStep> work) {
    ReplicaStep out = new ReplicaStep(now);
    work.accept(out);
    out.effects().forEach(effect -> add(new QuorumEffect.Replicate(effect)));
  }

  public void respond(long token, ReplicaResponse response) {
    add(new QuorumEffect.Replicate(new ReplicaEffect.Respond(token, response)));
  }

  /**
   * Returns the next pseudorandom number from 0 to {@code bound}, exclusive, derived from this
   * step's seed with SplitMix64.
   */
  public long random(long bound) {
    entropy += 0x9E3779B97F4A7C15L;
    long mixed = (entropy ^ (entropy >>> 30)) * 0xBF58476D1CE4E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
    return Math.floorMod(mixed ^ (mixed >>> 31), Math.max(1, bound));
  }
}
