package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.cluster.internal.join.ClusterJoinCore;
import io.tidemark.failover.internal.lease.ClusterMembershipView;
import io.tidemark.failover.internal.lease.ClusterMembershipView.Observation;
import io.tidemark.failover.internal.lease.OtherMember;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A simplified model of one node's Akka Cluster membership, which entity failover depends on but
 * which cannot itself run in the simulator. It models joining, failure detection, gossip and
 * downing.
 *
 * <p>Members gossip when they reach each other in both directions, so news also travels around a
 * broken link. A downed member is removed once all others know of the downing and are reachable.
 * That is when Cluster Sharding would start its entities elsewhere.
 */
final class SimulatedAkkaMember {
  private static final long FAILURE_DETECTOR = 1_000 * MS;

  private record Joined(int node, long at) {}

  private record Observed(long at, Set<Long> unreachable) {}

  final long uid;
  private final SimulatedNode node;
  private final Map<Long, Joined> members = new LinkedHashMap<>();
  private final Set<Long> down = new HashSet<>();
  private final Set<Long> removed = new HashSet<>();
  private final Map<Long, Long> heardAt = new HashMap<>();
  private final Map<Long, Observed> observations = new HashMap<>();

  /** The members that took part in the latest round of gossip. */
  private final Set<Long> gossipedWith = new HashSet<>();

  /** The UID of the member that formed this Akka cluster, which real members cannot know. */
  long founder;

  /** Until then, Akka's connections are not back, although the network is. */
  long disconnectedUntil;

  SimulatedAkkaMember(SimulatedNode node, long uid) {
    this.node = node;
    this.uid = uid;
  }

  boolean hasJoined() {
    return members.containsKey(uid);
  }

  boolean hasRemoved(long member) {
    return removed.contains(member);
  }

  void down(long member) {
    down.add(member);
  }

  /**
   * Runs one round of joining, gossip and failure detection. Returns true if a reachable member has
   * downed and so quarantined this member.
   */
  boolean gossip() {
    long now = node.sim.now;
    gossipedWith.clear();
    if (!hasJoined()) {
      join();
    }
    for (SimulatedAkkaMember peer : running()) {
      if (members.containsKey(peer.uid) && reaches(peer) && !down.contains(peer.uid)) {
        if (peer.down.contains(uid)) {
          return true;
        }
        heardAt.put(peer.uid, now);
        learnFrom(peer);
      }
    }
    Set<Long> silent = new HashSet<>(members.keySet());
    silent.removeIf(it -> it == uid || now - heardAt.getOrDefault(it, now) < FAILURE_DETECTOR);
    observations.put(uid, new Observed(now, silent));
    if (!removed.containsAll(down) && hasConverged()) {
      removed.addAll(down);
    }
    members.keySet().removeAll(removed);
    gossipedWith.removeAll(removed);
    return false;
  }

  private void learnFrom(SimulatedAkkaMember peer) {
    gossipedWith.add(peer.uid);
    peer.members.forEach(members::putIfAbsent);
    members.keySet().forEach(it -> heardAt.putIfAbsent(it, node.sim.now));
    down.addAll(peer.down);
    removed.addAll(peer.removed);
    peer.observations.forEach(
        (by, news) -> observations.merge(by, news, (a, b) -> a.at() >= b.at() ? a : b));
  }

  /**
   * Joins a reachable Akka cluster once that cluster has removed this node's previous process. Like
   * a first seed node, an active controller that reaches no member forms a new cluster, even if
   * another exists.
   */
  private void join() {
    Joined self = new Joined(node.id, node.sim.now);
    List<SimulatedAkkaMember> joined =
        running().stream().filter(SimulatedAkkaMember::hasJoined).toList();
    if (joined.stream().noneMatch(this::reaches) && node.quorum().isActive()) {
      if (!joined.isEmpty()) {
        node.sim.coverage.count("second-akka-cluster");
      }
      founder = uid;
      members.put(uid, self);
    }
    for (SimulatedAkkaMember peer : joined) {
      boolean isFree = peer.members.values().stream().noneMatch(it -> it.node() == node.id);
      if (isFree && reaches(peer) && peer.hasConverged()) {
        founder = peer.founder;
        peer.members.put(uid, self);
        peer.heardAt.put(uid, node.sim.now);
        learnFrom(peer);
        return;
      }
    }
  }

  private boolean hasConverged() {
    Set<Long> waitsFor = new HashSet<>(members.keySet());
    waitsFor.removeAll(down);
    waitsFor.remove(uid);
    running().stream()
        .filter(it -> reaches(it) && it.down.containsAll(down))
        .forEach(it -> waitsFor.remove(it.uid));
    return waitsFor.isEmpty() && unreachable().stream().allMatch(it -> down.contains(it.subject()));
  }

  private List<SimulatedAkkaMember> running() {
    List<SimulatedAkkaMember> others = new ArrayList<>();
    for (SimulatedNode other : node.sim.nodes()) {
      if (other != node && other.isUp()) {
        others.add(other.broker().leaseHolder().member);
      }
    }
    return others;
  }

  private boolean reaches(SimulatedAkkaMember peer) {
    Simulation sim = node.sim;
    return !sim.network.isDisconnected(node.id, peer.node.id)
        && !sim.network.isDisconnected(peer.node.id, node.id)
        && Math.max(peer.node.pausedUntil, Math.max(disconnectedUntil, peer.disconnectedUntil))
            <= sim.now;
  }

  private Set<Observation> unreachable() {
    Set<Observation> all = new HashSet<>();
    observations.forEach(
        (by, seen) -> seen.unreachable().forEach(it -> all.add(new Observation(by, it))));
    all.removeIf(it -> down.contains(it.observer()) || !members.containsKey(it.subject()));
    return all;
  }

  ClusterJoinCore.View joinView() {
    var status = hasJoined() ? ClusterJoinCore.Status.UP : ClusterJoinCore.Status.OUTSIDE;
    Set<Long> seenBy = new HashSet<>(gossipedWith);
    seenBy.add(uid);
    return new ClusterJoinCore.View(status, members.keySet(), seenBy);
  }

  ClusterMembershipView view() {
    Set<Observation> unreachable = unreachable();
    List<OtherMember> others = new ArrayList<>();
    members.forEach(
        (other, joined) -> {
          if (other != uid) {
            boolean up = !down.contains(other);
            others.add(
                new OtherMember(
                    ClusterTopology.address(joined.node()),
                    other,
                    up && unreachable.stream().noneMatch(it -> it.subject() == other),
                    up,
                    joined.at() < members.get(uid).at()));
          }
        });
    return new ClusterMembershipView(hasJoined(), others, unreachable, Map.of());
  }
}
