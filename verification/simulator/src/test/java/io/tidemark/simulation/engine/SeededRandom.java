package io.tidemark.simulation.engine;

import java.util.List;
import java.util.UUID;

/**
 * The simulator's source of randomness. It implements SplitMix64 itself, so that a seed produces
 * the same run on every host and JDK.
 */
public final class SeededRandom {
  private static final long GAMMA = 0x9E3779B97F4A7C15L;

  private long state;

  public SeededRandom(long seed) {
    state = seed;
  }

  public static long mix(long value) {
    long mixed = (value ^ (value >>> 30)) * 0xBF58476D1CE4E5B9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
    return mixed ^ (mixed >>> 31);
  }

  public long next() {
    state += GAMMA;
    return mix(state);
  }

  /** Returns a random number from 0, inclusive, to {@code bound}, exclusive. */
  public int below(int bound) {
    return (int) below((long) bound);
  }

  public long below(long bound) {
    return bound <= 1 ? 0 : (next() >>> 1) % bound;
  }

  /** Returns a random number from {@code low} to {@code high}, both inclusive. */
  public long between(long low, long high) {
    return low + below(high - low + 1);
  }

  public boolean happens(double probability) {
    return (next() >>> 11) * 0x1.0p-53 < probability;
  }

  public <T> T oneOf(List<T> choices) {
    return choices.get(below(choices.size()));
  }

  public UUID uuid() {
    return new UUID(next(), next());
  }
}
