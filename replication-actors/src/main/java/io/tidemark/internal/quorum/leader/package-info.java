/**
 * The leader of the controller quorum. It appends metadata records, commits them when a majority of
 * the voters has flushed them, changes the set of voters, and checks that a majority still follows.
 * Start with {@code QuorumLeader}.
 */
package io.tidemark.internal.quorum.leader;
