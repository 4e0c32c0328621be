package io.tidemark.internal.quorum;

import io.tidemark.internal.log.LogState;

/**
 * Detects corrupt epochs (Raft terms) in the controller quorum's messages and in a member's stored
 * vote.
 *
 * <p>Raft members adopt any higher epoch that they see, so one corrupt value near 2³¹ would spread
 * and make further elections impossible. Because each election increases the epoch only by one, an
 * epoch that is millions above the known ones is treated as corrupt.
 */
public final class EpochLimits {
  /**
   * Maximum increase of a member's epoch by one message. With one election per second, it takes
   * half a year to get this far.
   */
  static final int MAX_INCREASE = 1 << 24;

  /**
   * Maximum distance between a member's epoch and the epoch of its log. It is reached only after
   * several damaged messages without a successful election in between.
   */
  static final int MAX_ABOVE_LOG = 1 << 26;

  /**
   * How far above its log's last epoch a repaired member continues. This is assumed to exceed the
   * number of elections that can fail in a row.
   */
  private static final int REPAIRED_ABOVE_LOG = 1 << 20;

  private EpochLimits() {}

  /**
   * Returns whether elections can have raised the epoch from {@code currentEpoch} to {@code epoch}.
   */
  static boolean isPlausible(int currentEpoch, int epoch) {
    return (long) epoch - currentEpoch <= MAX_INCREASE;
  }

  /**
   * Returns whether the stored epoch is damaged. Such a member does not stand for election and does
   * not vote.
   */
  public static boolean isDamaged(LogState log) {
    return (long) log.vote().epoch() - lastEpochOf(log) > MAX_ABOVE_LOG;
  }

  /**
   * Returns the epoch that replaces a member's corrupt stored epoch. It is above every epoch in
   * which the member has voted, so that the member never votes twice in an epoch, but low enough
   * for the other voters to accept it.
   */
  public static int repairedEpoch(LogState log) {
    return lastEpochOf(log) + REPAIRED_ABOVE_LOG;
  }

  private static int lastEpochOf(LogState log) {
    return Math.max(0, log.lastEpoch());
  }
}
