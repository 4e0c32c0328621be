package io.tidemark.simulation.spin;

import io.tidemark.simulation.spin.Bounds.Disks;

/**
 * Known mistakes in the protocol, which show that the model is detailed enough to find real bugs.
 * Each replaces one piece of {@code partition.pml}. The first six were bugs in Kafka, and are named
 * after the proposal or issue that describes the missing rule.
 */
enum PartitionBug {
  /** A new follower truncates its log to its high watermark, which may be outdated. */
  KIP_101(
      "takeRole(self)",
      "takeRole(self); truncate(self, replicas[self].highWatermark)",
      new Bounds(/* records= */ 1, /* faults= */ 1),
      "FOLLOW"),

  /** The check for divergence ignores that the leader never had the follower's last epoch. */
  KIP_279(
      " || commonEpoch < replicas[id].latestEpoch",
      "",
      new Bounds(/* records= */ 2, /* faults= */ 2),
      "FETCH"),

  /** The leader commits without a follower that the controller may have added to the ISR. */
  KIP_497(
      "contains(replicas[id].maximalIsr, peer)",
      "contains(replicas[id].knownIsr, peer)",
      new Bounds(/* records= */ 1, /* faults= */ 1),
      "FETCH"),

  /** The controller adds a follower to the ISR that has lost its log since the proposal. */
  KIP_903(
      " && !proposalHasStaleBrokerEpoch",
      "",
      new Bounds(/* records= */ 1, /* faults= */ 2, Disks.REPORTED_LOSS),
      "ACCEPT_PROPOSAL"),

  /** The leader commits although the ISR is smaller than its minimum. */
  KIP_966(
      "hasMinIsr(id) && lowest", "lowest", new Bounds(/* records= */ 1, /* faults= */ 1), "LEAD"),

  /** A follower joins the ISR without the records that the previous leader has committed. */
  KAFKA_7128(
      "&& replicas[follower].endOffset >= replicas[id].epochStartOffset",
      "",
      new Bounds(/* records= */ 2, /* faults= */ 2),
      "FETCH"),

  /** Tidemark's former election, which took the first ELR member without comparing the logs. */
  ELECT_FIRST_ELIGIBLE_REPLICA(
      "extendAnchor(responded);",
      "anchor = 0; do :: !contains(responded & elr, anchor) -> anchor++ :: else -> break od;",
      new Bounds(/* records= */ 1, /* faults= */ 1, Disks.SILENT_LOSS),
      "ELECT"),

  /** The furthest log wins, even if it does not contain the log of an ELR member. */
  ELECT_FURTHEST_LOG(
      "extendsLog(each, anchor)",
      "ranksHigher(each, anchor)",
      new Bounds(/* records= */ 1, /* faults= */ 3),
      "ELECT");

  private final PlantedBug bug;

  PartitionBug(String original, String replacement, Bounds bounds, String faultyAction) {
    bug = new PlantedBug(original, replacement, bounds, faultyAction);
  }

  PlantedBug bug() {
    return bug;
  }
}
