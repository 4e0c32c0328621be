package io.tidemark.internal.quorum.model;

import io.tidemark.internal.format.Voter;

/**
 * A request to the controller quorum's leader to add or remove one voter (KIP-853). Voters change
 * one at a time, so that any majority of the old voters overlaps with any majority of the new
 * voters.
 */
public sealed interface VoterChange {

  /** Makes an observer a voter, after it has caught up. */
  record Add(Voter voter) implements VoterChange {}

  /** Removes a voter, which continues as an observer. */
  record Remove(int id) implements VoterChange {}
}
