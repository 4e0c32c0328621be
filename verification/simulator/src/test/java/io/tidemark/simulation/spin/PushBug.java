package io.tidemark.simulation.spin;

/**
 * Mistakes in the handling of pushes and late messages. Each removes a guard from {@code push.pml},
 * and its comment names the same guard in the real code.
 */
enum PushBug {
  /** {@code FollowerCore.isFirstResponseToFetch} does not compare the request ID. */
  ACCEPT_RESPONSE_TO_EARLIER_FETCH(
      "(response.age == LAST)", "true", new Bounds(/* records= */ 1, /* faults= */ 0), "RECEIVE"),

  /** The same comparison is missing only for a divergence, so a repeated one truncates again. */
  TRUNCATE_AFTER_LATE_DIVERGENCE(
      "(response.age == LAST)",
      "(response.age == LAST || response.isDiverging)",
      new Bounds(/* records= */ 2, /* faults= */ 1),
      "RECEIVE"),

  /**
   * {@code PushedRecordBuffer.inspectResponse} checks neither the request ID nor the log's last
   * epoch. Within the bounds of the search, either check is sufficient.
   */
  ACCEPT_PUSH_FROM_EARLIER_EPOCH(
      "(response.age <= EARLIER && inKnownEpoch)",
      "true",
      new Bounds(/* records= */ 2, /* faults= */ 2),
      "RECEIVE"),

  /**
   * {@code FollowerCore.handlePossiblePush} takes a push for the response that it has overtaken.
   */
  ACCEPT_PUSH_AFTER_GAP(
      " && !leavesGap(id)", "", new Bounds(/* records= */ 3, /* faults= */ 0), "RECEIVE"),

  /** {@code PushedRecordBuffer.drain} returns batches that do not continue the log. */
  APPEND_BUFFERED_PUSH_AT_ANY_OFFSET(
      "replicas[id].bufferedOffset[each] == replicas[id].endOffset",
      "true",
      new Bounds(/* records= */ 1, /* faults= */ 0),
      "RECEIVE"),

  /** {@code FollowerCore.acceptRecords} ignores the newer high watermark of a push. */
  ADOPT_OVERTAKEN_HIGH_WATERMARK(
      "max(announcedHighWatermark, replicas[id].pushedHighWatermark)",
      "announcedHighWatermark",
      new Bounds(/* records= */ 2, /* faults= */ 1),
      "RECEIVE"),

  /** {@code FetchScheduler.sendFetch} acknowledges the append that is still in flight. */
  ACKNOWLEDGE_APPEND_IN_FLIGHT(
      "/* ackOffset= */ replicas[id].durableEnd",
      "replicas[id].endOffset",
      new Bounds(/* records= */ 2, /* faults= */ 1),
      "RECEIVE"),

  /** {@code LeaderCore.validateFollower} does not check the fetch's leader epoch. */
  SERVE_FETCH_FROM_OTHER_EPOCH(
      " && arrived.leaderEpoch == replicas[id].knownEpoch",
      "",
      new Bounds(/* records= */ 1, /* faults= */ 1),
      "FETCH"),

  /** {@code LeaderCore.advanceHighWatermark} commits a record that the leader is still writing. */
  COMMIT_APPEND_IN_FLIGHT(
      "limit = replicas[id].durableEnd;",
      "limit = replicas[id].endOffset;",
      new Bounds(/* records= */ 1, /* faults= */ 0),
      "FETCH"),

  /** {@code LeaderCore.advanceHighWatermark} lets a late fetch lower the high watermark. */
  FOLLOW_LATE_ACKNOWLEDGEMENT(
      "limit > replicas[id].highWatermark",
      "limit != replicas[id].highWatermark && replicas[id].acknowledged > 0",
      new Bounds(/* records= */ 2, /* faults= */ 1),
      "LATE_FETCH");

  private final PlantedBug bug;

  PushBug(String original, String replacement, Bounds bounds, String faultyAction) {
    bug = new PlantedBug(original, replacement, bounds, faultyAction);
  }

  PlantedBug bug() {
    return bug;
  }
}
