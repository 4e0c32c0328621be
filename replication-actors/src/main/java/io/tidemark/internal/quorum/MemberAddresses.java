package io.tidemark.internal.quorum;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.quorum.model.VoterSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the network addresses of the controller quorum's members. A node may restart at a new
 * address, so the address that it last advertised takes priority over the one recorded in the
 * metadata log.
 */
final class MemberAddresses {
  private final Supplier<VoterSet> voters;
  private final Map<Integer, String> advertised = new HashMap<>();

  MemberAddresses(Supplier<VoterSet> voters) {
    this.voters = voters;
  }

  /**
   * Records the address that a member has advertised for itself. A member with a voter's broker ID
   * but another directory is ignored, so that it cannot divert that voter's messages.
   */
  void recordAdvertisedAddress(int id, @Nullable UUID directory, String address) {
    if (!voters.get().contains(id) || voters.get().contains(id, directory)) {
      advertised.put(id, address);
    }
  }

  /**
   * Records a voter's address as reported by a third member, unless a new address is already known.
   */
  void learnFromPeer(Voter voter) {
    String knownAddress = addressOf(voter.id());
    if (knownAddress == null
        || voters.get().list().contains(new Voter(voter.id(), voter.directoryId(), knownAddress))) {
      advertised.put(voter.id(), voter.address());
    }
  }

  /** Returns a member's current address, or null if it is unknown. */
  @Nullable String addressOf(int id) {
    String advertisedAddress = advertised.get(id);
    if (advertisedAddress != null) {
      return advertisedAddress;
    }
    return voters.get().list().stream()
        .filter(voter -> voter.id() == id)
        .map(Voter::address)
        .findFirst()
        .orElse(null);
  }

  /** Returns the voters, each with its current address instead of the one in the log. */
  List<Voter> votersWithCurrentAddresses() {
    return voters.get().list().stream()
        .map(
            voter ->
                new Voter(
                    voter.id(),
                    voter.directoryId(),
                    advertised.getOrDefault(voter.id(), voter.address())))
        .toList();
  }
}
