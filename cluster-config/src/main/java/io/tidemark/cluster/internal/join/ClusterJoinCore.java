package io.tidemark.cluster.internal.join;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether a node joins an existing Akka cluster or forms a new one. It performs no I/O.
 *
 * <p>Nodes that restart independently could form two Akka clusters. The controller quorum elects
 * its leader without Akka Cluster, so all nodes avoid this by joining that leader's cluster. A node
 * that stays in a different Akka cluster for 15 seconds asks its application for a restart.
 *
 * <p>Only the leader forms a new cluster, and only once the quorum has committed the leader's own
 * registration as a broker, which proves that a majority follows it. It first asks the voters and
 * running brokers whether they are already in a cluster. If one of them is, the leader joins that
 * cluster instead. Otherwise, it forms the cluster when all have responded, or, after five seconds,
 * when a majority of the voters has.
 */
final class ClusterJoinCore {
  /** How long another node's answer about its membership stays valid. */
  static final long FRESH_NANOS = 1_000_000_000L;

  /** How long the leader waits for all nodes to answer before a majority of voters suffices. */
  static final long SILENCE_NANOS = 5_000_000_000L;

  /**
   * If the leader has neither formed nor joined a cluster after this time, it is assumed to be
   * waiting for an existing cluster to admit it.
   */
  private static final long BLOCKED_NANOS = 2 * SILENCE_NANOS;

  /**
   * How long this node and the leader may report different oldest members before they count as
   * being in different clusters. Within one cluster, they agree after a few seconds.
   */
  static final long STRAY_NANOS = 15_000_000_000L;

  /** How long a node stops asking after it has confirmed that it is in the leader's cluster. */
  static final long CONFIRMED_NANOS = 5_000_000_000L;

  sealed interface Decision {
    record Wait() implements Decision {}

    /** This node forms a new cluster by joining itself. */
    record Form() implements Decision {}

    record Join(String address) implements Decision {}

    /** This node is in another cluster than the leader, and has to restart. */
    record RestartNode() implements Decision {}
  }

  /**
   * @param leader the address of the quorum's leader, null while it is not known
   * @param registered whether the quorum has accepted this node's broker
   * @param joined whether this node is in a cluster
   * @param oldest the oldest member of that cluster, which identifies it; null for none
   */
  record JoinState(String leader, boolean registered, boolean joined, String oldest) {}

  private record Answer(boolean joined, String oldest, long at) {}

  private static final Decision WAIT = new Decision.Wait();

  private final String self;
  private List<String> voters;

  /**
   * The addresses of the voters and of the other unfenced brokers, which may still be in a cluster
   * after all voters have restarted.
   */
  private List<String> nodes;

  private final Map<String, Answer> answers = new HashMap<>();
  private String leader;
  private long probingSince;
  private long inOtherClusterSince = -1;
  private long confirmedUntil;
  private boolean isConfirmed;
  private boolean isLeaderBlocked;

  ClusterJoinCore(String self, List<String> voters) {
    this.self = self;
    this.voters = List.copyOf(voters);
    this.nodes = this.voters;
  }

  /**
   * @param recorded the addresses of the quorum's current voters, which may differ from the
   *     configured voters
   * @param unfenced the addresses of the brokers that are not fenced
   */
  void nodesChanged(List<String> recorded, List<String> unfenced) {
    voters = recorded;
    nodes = Stream.concat(recorded.stream(), unfenced.stream()).distinct().toList();
  }

  /** The nodes to ask whether they are in a cluster. */
  List<String> toAsk(JoinState joinState) {
    if (joinState.leader() == null || (isConfirmed && joinState.joined())) {
      return List.of();
    }
    if (!joinState.leader().equals(self) && (joinState.joined() || !isLeaderBlocked)) {
      return List.of(joinState.leader());
    }
    return joinState.joined()
        ? List.of()
        : nodes.stream().filter(node -> !node.equals(self)).toList();
  }

  void answered(String address, boolean joined, String oldest, long now) {
    answers.put(address, new Answer(joined, oldest, now));
  }

  Decision decide(JoinState joinState, long now) {
    if (joinState.leader() == null) {
      leader = null;
      return WAIT;
    }
    if (!joinState.leader().equals(leader)) {
      leader = joinState.leader();
      probingSince = now;
      confirmedUntil = now;
      inOtherClusterSince = -1;
      answers.clear();
    }
    answers.values().removeIf(answer -> now - answer.at() > FRESH_NANOS);
    if (joinState.joined()) {
      return checkCluster(joinState, now);
    }
    inOtherClusterSince = -1;
    if (!joinState.registered()) {
      // A restarted leader asks only the nodes that it knows. If unknown nodes had kept the old
      // cluster alive, the leader would form a second one.
      return WAIT;
    }
    return leader.equals(self) ? lead(now) : follow(now);
  }

  /**
   * Joins the leader's cluster, or any member's if the leader itself seems unable to join. Akka
   * admits no restarted node while a member is unreachable. That member may be this node's previous
   * process, which Akka downs only when this node asks to join, so waiting for the leader could
   * deadlock.
   */
  private Decision follow(long now) {
    if (isMember(leader)) {
      return new Decision.Join(leader);
    }
    isLeaderBlocked = hasAnswered(leader) && now - probingSince >= BLOCKED_NANOS;
    return isLeaderBlocked ? joinFirstMember().orElse(WAIT) : WAIT;
  }

  private Decision lead(long now) {
    long respondingVoters = voters.stream().filter(this::hasAnswered).count();
    boolean waitedLong =
        now - probingSince >= SILENCE_NANOS && 2 * respondingVoters > voters.size();
    boolean mayForm = nodes.stream().allMatch(this::hasAnswered) || waitedLong;
    return joinFirstMember().orElse(mayForm ? new Decision.Form() : WAIT);
  }

  private Optional<Decision> joinFirstMember() {
    return nodes.stream().filter(this::isMember).findFirst().map(Decision.Join::new);
  }

  private boolean isMember(String node) {
    Answer answer = answers.get(node);
    return answer != null && answer.joined();
  }

  private boolean hasAnswered(String node) {
    return node.equals(self) || answers.containsKey(node);
  }

  private Decision checkCluster(JoinState joinState, long now) {
    Answer answer = leader.equals(self) ? null : answers.get(leader);
    boolean differs =
        answer != null
            && answer.joined()
            && answer.oldest() != null
            && !answer.oldest().equals(joinState.oldest());
    if (answer != null && !differs) {
      inOtherClusterSince = -1;
    } else if (differs && inOtherClusterSince < 0) {
      inOtherClusterSince = now;
    }
    if (answer != null && answer.oldest() != null && !differs) {
      confirmedUntil = answer.at() + CONFIRMED_NANOS;
    }
    isConfirmed = now < confirmedUntil;
    return differs && now - inOtherClusterSince >= STRAY_NANOS ? new Decision.RestartNode() : WAIT;
  }
}
