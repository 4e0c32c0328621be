package io.tidemark.bench.features;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;

/**
 * The costs of a feature and of its peer, measured in turns so that changes in the host's speed
 * affect both equally.
 *
 * <p>Invariant: both sides have run equally often, also during the warmup.
 */
public record Rounds(List<Round> all) {
  private static final int MIN_ROUNDS = 3;

  /** One measurement of each side. */
  public record Round(double cost, double peerCost) {
    double ratio() {
      return cost / peerCost;
    }
  }

  /**
   * Warms up for half of the time, and measures for the other half. Even slow operations get one
   * round of warmup and three measured rounds. With 0 seconds, it measures a single round.
   */
  static Rounds measure(Callable<Double> feature, Callable<Double> peer, double seconds)
      throws Exception {
    if (seconds == 0) {
      return takeTurns(feature, peer, 1, 0);
    }
    takeTurns(feature, peer, 1, seconds / 2);
    return takeTurns(feature, peer, MIN_ROUNDS, seconds / 2);
  }

  private static Rounds takeTurns(
      Callable<Double> feature, Callable<Double> peer, int minRounds, double seconds)
      throws Exception {
    List<Round> rounds = new ArrayList<>();
    long start = System.nanoTime();
    while (rounds.size() < minRounds || System.nanoTime() - start < seconds * 1e9) {
      // The order alternates, because a turn can leave work behind that slows down the next turn.
      if (rounds.size() % 2 == 0) {
        rounds.add(new Round(feature.call(), peer.call()));
      } else {
        double peerCost = peer.call();
        rounds.add(new Round(feature.call(), peerCost));
      }
    }
    return new Rounds(rounds);
  }

  /** Returns the rounds' lowest value for 0, their median for 0.5, and their highest for 1. */
  public double quantile(double share, ToDoubleFunction<Round> value) {
    double[] sorted = all.stream().mapToDouble(value).sorted().toArray();
    return sorted[(int) Math.rint(share * (sorted.length - 1))];
  }

  /**
   * Says whether the median ratio meets a target. Two sides that do the same work would meet a
   * target of 1 only in every second run, so a miss is "nearly" if a quarter of the rounds meet it.
   */
  String verdict(double maxRatio) {
    if (quantile(0.5, Round::ratio) <= maxRatio) {
      return "yes";
    }
    return quantile(0.25, Round::ratio) <= maxRatio ? "nearly" : "NO";
  }
}
