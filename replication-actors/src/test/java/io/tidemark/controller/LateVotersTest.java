package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.log.Voter;
import io.tidemark.metadata.Broker;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.quorum.QuorumMember;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LateVotersTest {
  private final MetadataImage image = ControllerFixture.withBrokers(1, 2, 3).image;
  private final LateVoters late =
      new LateVoters(
          new QuorumMember(
              1,
              voter(1).directoryId(),
              voter(1).address(),
              List.of(voter(1).address(), voter(2).address()),
              QuorumMember.Bootstrap.MANUAL));

  private Voter voter(int id) {
    Broker broker = image.brokers().get(id);
    return new Voter(id, broker.directoryId(), broker.address());
  }

  @Test
  void only_the_brokers_in_the_settings_become_voters() {
    assertEquals(Optional.of(voter(2)), late.next(image, List.of(voter(1))));
    assertEquals(Optional.empty(), late.next(image, List.of(voter(1), voter(2))));
  }

  @Test
  void a_voter_with_a_new_directory_is_not_added_again() {
    Voter oldDisk = new Voter(2, new UUID(9, 9), voter(2).address());

    assertEquals(Optional.empty(), late.next(image, List.of(voter(1), oldDisk)));
  }
}
