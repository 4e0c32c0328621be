package io.tidemark.cluster.internal.sharding;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.Collection;
import java.util.List;

/**
 * A member of the Akka cluster, which must confirm the handoff of every shard. A shard is
 * unavailable until all members have done so, and therefore must not move while one may be dead.
 *
 * @param address the {@code host:port} of its actor system
 * @param uid distinguishes its actor system from earlier and later ones at that address
 * @param isAvailable whether Akka considers it reachable and not leaving
 */
public record ClusterMember(String address, long uid, boolean isAvailable) {
  /**
   * Returns whether no member is known to be dead or leaving. The controller fences a crashed node
   * seconds before Akka's failure detector notices the crash, so both are consulted.
   */
  public static boolean allCanConfirmHandoff(
      Collection<ClusterMember> members, Collection<RegisteredBroker> brokers) {
    return members.stream().allMatch(member -> member.isAvailable && !member.isFenced(brokers));
  }

  /** Returns whether this member is a broker that the controller has fenced or seen restart. */
  private boolean isFenced(Collection<RegisteredBroker> brokers) {
    List<RegisteredBroker> atAddress =
        brokers.stream().filter(broker -> broker.address().equals(address)).toList();
    return !atAddress.isEmpty()
        && atAddress.stream().allMatch(broker -> broker.fenced() || broker.uid() != uid);
  }
}
