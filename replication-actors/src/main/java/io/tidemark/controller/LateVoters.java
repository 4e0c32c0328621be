package io.tidemark.controller;

import io.tidemark.log.Voter;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.quorum.QuorumMember;
import io.tidemark.quorum.QuorumMember.Bootstrap;
import java.util.List;
import java.util.Optional;

/**
 * Adds voters after a single node has created the quorum. Each broker that the settings list as a
 * voter becomes one as soon as it runs.
 */
public final class LateVoters {
  private final QuorumMember me;

  public LateVoters(QuorumMember me) {
    this.me = me;
  }

  public boolean areExpected() {
    return me.bootstrap() == Bootstrap.MANUAL;
  }

  /**
   * Returns one voter at a time. Skips a broker that is already a voter with another directory,
   * because its old disk may have voted.
   */
  public Optional<Voter> next(MetadataImage image, List<Voter> voters) {
    return image.brokers().values().stream()
        .filter(Broker::eligible)
        .filter(broker -> me.voterAddresses().contains(broker.address()))
        .filter(broker -> voters.stream().noneMatch(voter -> voter.id() == broker.id()))
        .map(broker -> new Voter(broker.id(), broker.directoryId(), broker.address()))
        .findFirst();
  }
}
