package io.tidemark.internal.quorum.model;

import io.tidemark.internal.log.Voter;

/** A change of the quorum's voters, one at a time (KIP-853). */
public sealed interface VoterChange {

  /** Makes an observer a voter, after it has caught up. */
  record Add(Voter voter) implements VoterChange {}

  /** Removes a voter, which continues as an observer. */
  record Remove(int id) implements VoterChange {}
}
