package io.tidemark.simulation.spin;

import java.util.List;

/**
 * The parameters of {@code quorum.pml}, which explains each of them. Their states multiply, so each
 * search starts from {@link #elections(int)} and adds only a few of the others.
 */
record QuorumBounds(
    int members,
    int elections,
    int appends,
    int voterChanges,
    int lostDisks,
    int lateMessages,
    boolean failures,
    boolean preVotes)
    implements ModelParameters {

  /** Returns bounds with three members, whose only records are those that begin an epoch. */
  static QuorumBounds elections(int count) {
    return new QuorumBounds(3, count, 0, 0, 0, 0, false, false);
  }

  QuorumBounds withMembers(int count) {
    return new QuorumBounds(
        count, elections, appends, voterChanges, lostDisks, lateMessages, failures, preVotes);
  }

  QuorumBounds withAppends(int count) {
    return new QuorumBounds(
        members, elections, count, voterChanges, lostDisks, lateMessages, failures, preVotes);
  }

  QuorumBounds withVoterChanges(int count) {
    return new QuorumBounds(
        members, elections, appends, count, lostDisks, lateMessages, failures, preVotes);
  }

  QuorumBounds withLostDisks(int count) {
    return new QuorumBounds(
        members, elections, appends, voterChanges, count, lateMessages, failures, preVotes);
  }

  QuorumBounds withLateMessages(int count) {
    return new QuorumBounds(
        members, elections, appends, voterChanges, lostDisks, count, failures, preVotes);
  }

  QuorumBounds withFailures() {
    return new QuorumBounds(
        members, elections, appends, voterChanges, lostDisks, lateMessages, true, preVotes);
  }

  QuorumBounds withPreVotes() {
    return new QuorumBounds(
        members, elections, appends, voterChanges, lostDisks, lateMessages, failures, true);
  }

  @Override
  public boolean isLongSearch() {
    return elections + appends + voterChanges + lostDisks + lateMessages > 3
        || (failures && lateMessages > 0);
  }

  @Override
  public List<String> spinOptions() {
    return List.of(
        "-DMEMBERS=" + members,
        "-DMAX_ELECTIONS=" + elections,
        "-DMAX_APPENDS=" + appends,
        "-DMAX_VOTER_CHANGES=" + voterChanges,
        "-DMAX_LOST_DISKS=" + lostDisks,
        "-DLATE_MESSAGES=" + lateMessages,
        "-DFAILURES=" + (failures ? 1 : 0),
        "-DPRE_VOTES=" + (preVotes ? 1 : 0));
  }
}
