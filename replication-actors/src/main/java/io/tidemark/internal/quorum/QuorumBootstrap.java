package io.tidemark.internal.quorum;

import static io.tidemark.internal.time.Deadlines.NEVER;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Determines the voters of the controller quorum for a node that starts with an empty data
 * directory.
 *
 * <p>The node cannot know by itself whether the cluster is new or its own disk was wiped, so it
 * asks the configured voters. If any of them knows an existing quorum, the node adopts that
 * quorum's voters. A new quorum is formed only if all configured voters report empty directories,
 * or an operator confirms that there never was one. A node that is the only configured voter has
 * nobody to ask, so it first waits, by default for two seconds, for an existing cluster to contact
 * it.
 *
 * <p>Invariant: a node with a wiped disk, which has forgotten its votes, cannot vote a second time
 * in an epoch. Its new directory has a new ID, whereas the voters that it adopts still list the old
 * ID.
 */
final class QuorumBootstrap {
  private final QuorumMember member;

  /** The configured voters that have reported an empty data directory, by address. */
  private final Map<String, Voter> emptyVoters = new HashMap<>();

  /** When this member forms the quorum alone, unless another member reports an existing one. */
  private long formAloneAtNanos = NEVER;

  QuorumBootstrap(QuorumMember member) {
    this.member = member;
    if (member.isConfiguredVoter()) {
      emptyVoters.put(member.address(), selfAsVoter());
    }
  }

  private Voter selfAsVoter() {
    return new Voter(member.brokerId(), member.directoryId(), member.address());
  }

  void cancelFormingAlone() {
    formAloneAtNanos = NEVER;
  }

  /**
   * Schedules forming the quorum alone, because an operator has confirmed that there never was a
   * quorum, or because no other voter is configured.
   */
  void formAloneAt(long timeNanos) {
    formAloneAtNanos = Math.min(formAloneAtNanos, timeNanos);
  }

  /**
   * Returns this member as the only voter if the time has come to form the quorum alone, and
   * otherwise an empty list.
   */
  List<Voter> soleVoterIfDue(long nowNanos) {
    return nowNanos >= formAloneAtNanos ? List.of(selfAsVoter()) : List.of();
  }

  /**
   * Records what another member knows of the quorum. Returns the voters if they are now decided,
   * and otherwise an empty list.
   */
  List<Voter> handleHelloResponse(HelloResponse response) {
    if (!response.voters().isEmpty()) {
      return response.voters();
    }
    if (response.blank() && member.voterAddresses().contains(response.address())) {
      emptyVoters.put(
          response.address(), new Voter(response.id(), response.directoryId(), response.address()));
    }
    return votersIfAllEmpty();
  }

  /**
   * Returns the addresses of the configured voters that have not yet reported an empty directory.
   */
  List<String> missingAddresses() {
    return member.voterAddresses().stream()
        .filter(address -> !emptyVoters.containsKey(address))
        .toList();
  }

  /**
   * Returns the voters if all of them have empty directories. Only a voter can form the quorum; an
   * observer waits.
   */
  private List<Voter> votersIfAllEmpty() {
    long distinctIds = emptyVoters.values().stream().map(Voter::id).distinct().count();
    boolean allAreEmpty =
        emptyVoters.containsKey(member.address())
            && !member.isOnlyConfiguredVoter()
            && emptyVoters.keySet().containsAll(member.voterAddresses())
            && distinctIds == emptyVoters.size();
    return allAreEmpty && member.bootstrap() == Bootstrap.TOGETHER
        ? emptyVoters.values().stream().sorted(Comparator.comparingInt(Voter::id)).toList()
        : List.of();
  }
}
