package io.tidemark.failover.internal.lease;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.UUID;

/**
 * Brokers and Akka Cluster members for the tests of leases. Node 2, for example, has the address
 * "h:2" and, until it restarts, the UID 2. Unless a method says otherwise, a member is reachable,
 * up, and younger than the node under test.
 */
final class LeaseFixtures {
  private LeaseFixtures() {}

  /** Returns a broker that has finished starting, and has never been fenced. */
  static RegisteredBroker registeredBroker(int id, long epoch, UUID incarnation, UUID directoryId) {
    return startingBroker(id, epoch, incarnation, directoryId).asStarted();
  }

  static RegisteredBroker startingBroker(int id, long epoch, UUID incarnation, UUID directoryId) {
    return new RegisteredBroker(
        id,
        epoch,
        incarnation,
        directoryId,
        addressOf(id),
        /* livenessPort= */ 0,
        /* rack= */ "",
        /* maxMessageBytes= */ 1 << 20,
        /* fenced= */ false,
        /* shuttingDown= */ false,
        /* interrupted= */ false,
        /* expired= */ false,
        /* kafkaAddress= */ "",
        /* clientPort= */ 0,
        /* revoked= */ false,
        /* expiredWhileFenced= */ false,
        /* started= */ false);
  }

  /** Returns the broker after the controller has fenced it because its session timed out. */
  static RegisteredBroker expired(RegisteredBroker broker) {
    return broker.asFenced(true);
  }

  /**
   * Returns the broker after it was fenced on a report of its death, before its session timeout.
   */
  static RegisteredBroker reportedDead(RegisteredBroker broker) {
    return broker.asFenced(false);
  }

  static OtherMember member(int node) {
    return memberWithUid(node, node);
  }

  static OtherMember memberWithUid(int node, long uid) {
    return new OtherMember(
        addressOf(node), uid, /* reachable= */ true, /* up= */ true, /* older= */ false);
  }

  static OtherMember unreachableMember(int node) {
    return new OtherMember(
        addressOf(node), node, /* reachable= */ false, /* up= */ true, /* older= */ false);
  }

  static OtherMember joiningMember(int node) {
    return new OtherMember(
        addressOf(node), node, /* reachable= */ true, /* up= */ false, /* older= */ false);
  }

  static OtherMember older(OtherMember member) {
    return new OtherMember(
        member.address(), member.uid(), member.reachable(), member.up(), /* older= */ true);
  }

  private static String addressOf(int node) {
    return "h:" + node;
  }
}
