package io.tidemark.internal.controller.healing;

import java.time.Duration;

/**
 * The delays after which the active controller replaces failed nodes and rebalances replicas
 * without an operator.
 *
 * @param replaceDownNodeAfter how long a node may be down before other nodes take over its replicas
 *     and its place as a voter of the controller quorum
 * @param rebalanceDelay how long the set of nodes must be unchanged before replicas are moved to
 *     even out the load
 * @param directoryOffsetInterval how often the controller records how much of the metadata log each
 *     node has stored. A node that later starts from an outdated copy of its disk is detected by
 *     its shorter log, if the copy is at least about three intervals old
 * @param forgetAfter how long a failed node that has no persistent disk stays registered. Other
 *     nodes need the registration to revoke the failed node's lease and take over its entities
 */
public record HealingSettings(
    Duration replaceDownNodeAfter,
    Duration rebalanceDelay,
    Duration directoryOffsetInterval,
    Duration forgetAfter) {
  public static final HealingSettings DEFAULT =
      new HealingSettings(
          Duration.ofMinutes(15),
          Duration.ofSeconds(30),
          Duration.ofSeconds(2),
          Duration.ofSeconds(30));
}
