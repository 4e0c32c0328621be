package io.tidemark.internal.protocol.metadata;

import java.util.List;
import java.util.stream.Stream;

/**
 * The one Akka cluster that the controller quorum recognizes. Only its members are ready and get
 * leases, so a second Akka cluster among the same nodes cannot go unnoticed.
 *
 * <p>Akka gives a cluster no ID. However, an actor system is a member of at most one cluster in its
 * life, so the cluster is identified by the UIDs of its members' actor systems. Members that run no
 * Tidemark node are not listed.
 *
 * @param epoch how many Akka clusters the quorum has recognized so far
 * @param members the UIDs of the actor systems that belong to the cluster
 * @param excluded the UIDs of actor systems that are in another Akka cluster, or were removed from
 *     this one. They must restart, and stay listed until their brokers have registered again
 * @param awaitsOldLeases whether the members must wait for their first lease, because a lease from
 *     the previously recognized cluster may still be valid
 */
public record RecognizedCluster(
    long epoch, List<Long> members, List<Long> excluded, boolean awaitsOldLeases) {
  public static final RecognizedCluster NONE =
      new RecognizedCluster(0, List.of(), List.of(), false);

  public RecognizedCluster {
    members = List.copyOf(members);
    excluded = List.copyOf(excluded);
  }

  public boolean hasMember(long uid) {
    return members.contains(uid);
  }

  public boolean excludes(long uid) {
    return excluded.contains(uid);
  }

  public RecognizedCluster withMember(long uid) {
    return new RecognizedCluster(epoch, union(members, List.of(uid)), excluded, awaitsOldLeases);
  }

  /**
   * Returns a copy in which these actor systems are no longer members, and are listed as excluded.
   */
  public RecognizedCluster excluding(List<Long> uids) {
    List<Long> remaining = members.stream().filter(uid -> !uids.contains(uid)).toList();
    return new RecognizedCluster(epoch, remaining, union(excluded, uids), awaitsOldLeases);
  }

  /** Returns the cluster of the next epoch, which excludes all members of this one. */
  public RecognizedCluster replacedByClusterOf(long uid) {
    return new RecognizedCluster(epoch + 1, List.of(uid), union(excluded, members), epoch > 0);
  }

  /**
   * Returns a copy whose members may get leases, because those of the previous cluster have
   * expired.
   */
  public RecognizedCluster withOldLeasesExpired() {
    return new RecognizedCluster(epoch, members, excluded, false);
  }

  private static List<Long> union(List<Long> first, List<Long> second) {
    return Stream.concat(first.stream(), second.stream()).distinct().toList();
  }
}
