package io.tidemark.simulation.spin;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.simulation.spin.Bounds.Disks;

/**
 * Known mistakes in the protocol, which show that the model is detailed enough to find real bugs.
 * Each replaces one piece of the model's text. The first six were bugs in Kafka, and are named
 * after the proposal or issue that describes the missing rule.
 */
enum PlantedBug {
  /** A new follower truncates its log to its high watermark, which may be outdated. */
  KIP_101(
      "takeRole(self)",
      "takeRole(self); truncate(self, replicas[self].highWatermark)",
      new Bounds(/* records= */ 1, /* faults= */ 1, Disks.INTACT),
      Step.Action.FOLLOW),

  /** The check for divergence ignores that the leader never had the follower's last epoch. */
  KIP_279(
      " || commonEpoch < replicas[id].latestEpoch",
      "",
      new Bounds(/* records= */ 2, /* faults= */ 2, Disks.INTACT),
      Step.Action.FETCH),

  /** The leader commits without a follower that the controller may have added to the ISR. */
  KIP_497(
      "contains(replicas[id].maximalIsr, peer)",
      "contains(replicas[id].knownIsr, peer)",
      new Bounds(/* records= */ 1, /* faults= */ 1, Disks.INTACT),
      Step.Action.FETCH),

  /** The controller adds a follower to the ISR that has lost its log since the proposal. */
  KIP_903(
      " && !proposalHasStaleBrokerEpoch",
      "",
      new Bounds(/* records= */ 1, /* faults= */ 2, Disks.REPORTED_LOSS),
      Step.Action.ACCEPT_PROPOSAL),

  /** The leader commits although the ISR is smaller than its minimum. */
  KIP_966(
      "hasMinIsr(id) && lowest",
      "lowest",
      new Bounds(/* records= */ 1, /* faults= */ 1, Disks.INTACT),
      Step.Action.LEAD),

  /** A follower joins the ISR without the records that the previous leader has committed. */
  KAFKA_7128(
      "&& replicas[follower].endOffset >= replicas[id].epochStartOffset",
      "",
      new Bounds(/* records= */ 2, /* faults= */ 2, Disks.INTACT),
      Step.Action.FETCH),

  /** Tidemark's former election, which took the first ELR member without comparing the logs. */
  ELECT_FIRST_ELIGIBLE_REPLICA(
      "extendAnchor(responded);",
      "anchor = 0; do :: !contains(responded & elr, anchor) -> anchor++ :: else -> break od;",
      new Bounds(/* records= */ 1, /* faults= */ 1, Disks.SILENT_LOSS),
      Step.Action.ELECT),

  /** The furthest log wins, even if it does not contain the log of an ELR member. */
  ELECT_FURTHEST_LOG(
      "extendsLog(each, anchor)",
      "ranksHigher(each, anchor)",
      new Bounds(/* records= */ 1, /* faults= */ 3, Disks.INTACT),
      Step.Action.ELECT);

  private final String original;
  private final String replacement;
  private final Bounds bounds;
  private final Step.Action faultyAction;

  PlantedBug(String original, String replacement, Bounds bounds, Step.Action faultyAction) {
    this.original = original;
    this.replacement = replacement;
    this.bounds = bounds;
    this.faultyAction = faultyAction;
  }

  /** Returns bounds within which the bug shows, and within which the correct model is checked. */
  Bounds bounds() {
    return bounds;
  }

  /** Returns the action in Spin's counterexample that the real cores perform differently. */
  Step.Action faultyAction() {
    return faultyAction;
  }

  String plantIn(String model) {
    assertThat(model).as("the text that %s replaces", this).containsOnlyOnce(original);
    return model.replace(original, replacement);
  }
}
