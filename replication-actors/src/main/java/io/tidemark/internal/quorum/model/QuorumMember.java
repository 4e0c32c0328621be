package io.tidemark.internal.quorum.model;

import java.util.List;
import java.util.UUID;

/**
 * This node's identity in the controller quorum, and the settings with which it finds the other
 * members at startup.
 *
 * @param brokerId this node's broker ID
 * @param directoryId ID of its data directory; a new directory has a new ID (KIP-853)
 * @param address the address at which other members reach this node. For a voter, it must match the
 *     entry in their {@code voterAddresses}
 * @param voterAddresses addresses of the voters that form the quorum; this member asks them for the
 *     current voters and the leader
 * @param bootstrap whether a new cluster's quorum forms automatically once all configured voters
 *     run, or on an operator's command
 */
public record QuorumMember(
    int brokerId,
    UUID directoryId,
    String address,
    List<String> voterAddresses,
    Bootstrap bootstrap) {

  /** How the first voters are chosen. All of them must have the same setting. */
  public enum Bootstrap {
    /** All voters form the quorum together, once all of them run and none has ever been in one. */
    TOGETHER,
    /**
     * One voter forms the quorum on an operator's command, and the others are added when they
     * start.
     */
    MANUAL
  }

  public QuorumMember {
    voterAddresses = List.copyOf(voterAddresses);
  }

  /**
   * Returns the addresses of the nodes that the controller adds as voters when they first run. The
   * list is empty unless the quorum is created manually.
   */
  public List<String> votersToAdd() {
    return bootstrap == Bootstrap.MANUAL ? voterAddresses : List.of();
  }

  public boolean isOnlyConfiguredVoter() {
    return voterAddresses.equals(List.of(address));
  }

  /**
   * Returns whether this node, given an empty directory, forms a cluster without asking anybody.
   */
  public boolean bootstrapsAlone() {
    return isOnlyConfiguredVoter() && bootstrap == Bootstrap.TOGETHER;
  }

  public boolean isConfiguredVoter() {
    return voterAddresses.contains(address);
  }
}
