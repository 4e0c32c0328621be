package io.tidemark.internal.controller.member;

import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.quorum.model.QuorumMember;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Helps a node with an empty data directory to decide whether to join a cluster whose {@code
 * tidemark.controller.voters} setting differs from the node's own. The class collects the cluster
 * IDs that the node's configured voters report. One response is not enough, because a voter's
 * address may have been reused by a node of an unrelated cluster. A majority of the other
 * configured voters must either belong to the cluster in question or have no cluster ID yet.
 */
final class ClusterIdMajorityCheck {
  private final List<String> otherVoterAddresses;
  private final Map<String, NodeIdentity> identitiesByAddress = new HashMap<>();

  ClusterIdMajorityCheck(QuorumMember member) {
    otherVoterAddresses =
        member.voterAddresses().stream().filter(it -> !it.equals(member.address())).toList();
  }

  /** Remembers the peer's identity, if the peer is one of the other configured voters. */
  void recordPeer(NodeIdentity peer) {
    if (otherVoterAddresses.contains(peer.address())) {
      identitiesByAddress.put(peer.address(), peer);
    }
  }

  /**
   * Returns whether most of the other configured voters are in the peer's cluster or in none yet.
   */
  boolean hasMajorityFor(NodeIdentity peer) {
    long agreeing =
        identitiesByAddress.values().stream()
            .filter(it -> it.cluster() == null || it.cluster().equals(peer.cluster()))
            .count();
    return 2 * agreeing > otherVoterAddresses.size();
  }
}
