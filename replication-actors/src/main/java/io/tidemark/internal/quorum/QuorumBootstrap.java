package io.tidemark.internal.quorum;

import io.tidemark.internal.log.Voter;
import io.tidemark.internal.protocol.controller.QuorumMessage.HelloResponse;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.quorum.model.QuorumMember.Bootstrap;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the voters for a member with an empty directory.
 *
 * <p>Invariant: a directory becomes a voter in one of three ways only. All voters form the quorum
 * together, and all of them are empty. Or the recorded voters include it. Or it forms the quorum
 * alone, because an operator confirmed that there never was one. None of these applies to a wiped
 * directory, so it never votes twice in an epoch. The only voter of the settings can ask nobody, so
 * it first waits for a cluster that has grown from it.
 */
final class QuorumBootstrap {
  private final QuorumMember me;
  private final Map<String, Voter> blank = new HashMap<>();

  /** When this member forms the quorum alone, unless another member reports an existing one. */
  private long aloneAt = Long.MAX_VALUE;

  QuorumBootstrap(QuorumMember me) {
    this.me = me;
    if (me.isAmongFirstVoters()) {
      blank.put(me.address(), own());
    }
  }

  private Voter own() {
    return new Voter(me.self(), me.directoryId(), me.address());
  }

  void neverFormAlone() {
    aloneAt = Long.MAX_VALUE;
  }

  /** An operator has confirmed that there never was a quorum, or there is nobody to ask. */
  void formAloneAt(long nanos) {
    aloneAt = Math.min(aloneAt, nanos);
  }

  List<Voter> ifAloneAndDue(long now) {
    return now >= aloneAt ? List.of(own()) : List.of();
  }

  /** Returns the voters if this answer decides them; otherwise an empty list. */
  List<Voter> answered(HelloResponse response) {
    if (!response.voters().isEmpty()) {
      return response.voters();
    }
    if (response.blank() && me.voterAddresses().contains(response.address())) {
      blank.put(
          response.address(), new Voter(response.id(), response.directoryId(), response.address()));
    }
    return ifAllBlank();
  }

  /** The voters that have not answered yet. */
  List<String> missing() {
    return me.voterAddresses().stream().filter(address -> !blank.containsKey(address)).toList();
  }

  /**
   * Returns the voters if all of them have empty directories. Only a voter can form the quorum; an
   * observer waits.
   */
  private List<Voter> ifAllBlank() {
    long ids = blank.values().stream().map(Voter::id).distinct().count();
    boolean all =
        blank.containsKey(me.address())
            && !me.namesOnlyItself()
            && blank.keySet().containsAll(me.voterAddresses())
            && ids == blank.size();
    return all && me.bootstrap() == Bootstrap.TOGETHER
        ? blank.values().stream().sorted(Comparator.comparingInt(Voter::id)).toList()
        : List.of();
  }
}
