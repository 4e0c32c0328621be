package io.tidemark.internal.controller.healing;

import java.time.Duration;

/**
 * The delays after which the active controller replaces failed nodes and rebalances replicas
 * without an operator.
 *
 * @param replaceDownNodeAfter other nodes take the replicas and the vote of a node that is down for
 *     this long
 * @param rebalanceDelay moves for balance begin when the nodes have not changed for this long
 * @param seenInterval how often the controller records how far each directory has come. A copy of a
 *     directory is noticed if it is about three intervals old
 * @param forgetAfter a node without storage that has failed stays registered for this long. Other
 *     nodes need its registration to revoke its lease, and to take over its entities
 */
public record HealingSettings(
    Duration replaceDownNodeAfter,
    Duration rebalanceDelay,
    Duration seenInterval,
    Duration forgetAfter) {
  public static final HealingSettings DEFAULT =
      new HealingSettings(
          Duration.ofMinutes(15),
          Duration.ofSeconds(30),
          Duration.ofSeconds(2),
          Duration.ofSeconds(30));
}
