package io.tidemark.internal.controller.member;

import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.quorum.model.QuorumMember;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The other voters in a new node's settings. One address may have passed to a stranger, and a
 * silent voter may belong to the right cluster.
 */
final class ClusterIdMajorityCheck {
  private final List<String> addresses;
  private final Map<String, NodeIdentity> heard = new HashMap<>();

  ClusterIdMajorityCheck(QuorumMember me) {
    addresses = me.voterAddresses().stream().filter(it -> !it.equals(me.address())).toList();
  }

  void heard(NodeIdentity peer) {
    if (addresses.contains(peer.address())) {
      heard.put(peer.address(), peer);
    }
  }

  /** Whether most of them are in the peer's cluster, or are new, too. */
  boolean vouchFor(NodeIdentity peer) {
    long agreeing =
        heard.values().stream()
            .filter(it -> it.cluster() == null || it.cluster().equals(peer.cluster()))
            .count();
    return 2 * agreeing > addresses.size();
  }
}
