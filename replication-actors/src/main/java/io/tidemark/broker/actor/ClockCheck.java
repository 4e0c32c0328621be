package io.tidemark.broker.actor;

import java.util.Optional;

/**
 * Compares this node's clock with the controller's. Replication does not depend on clocks, but
 * retention by time does: a clock that is ahead deletes records too early.
 */
final class ClockCheck {
  /** Larger than the time that an answer needs. */
  private static final long TOLERATED_MS = 10_000;

  /** The difference that was last reported; 0 when the clocks agreed. */
  private long reported;

  /**
   * Returns a message when the difference is new or has changed.
   *
   * @param controllerMs the controller's time when it answered; 0 when the answer has none
   * @param ownMs this node's current time
   */
  Optional<String> compare(long controllerMs, long ownMs) {
    long ahead = ownMs - controllerMs;
    if (controllerMs == 0 || Math.abs(ahead - reported) <= TOLERATED_MS) {
      return Optional.empty();
    }
    if (Math.abs(ahead) <= TOLERATED_MS) {
      reported = 0;
      return Optional.of("This node's clock agrees with the controller's again");
    }
    reported = ahead;
    return Optional.of(
        ("This node's clock is %d s %s the controller's: retention by time deletes records too %s."
                + " Synchronize the clocks of all nodes, for example with NTP")
            .formatted(
                Math.abs(ahead) / 1_000,
                ahead > 0 ? "ahead of" : "behind",
                ahead > 0 ? "early" : "late"));
  }
}
