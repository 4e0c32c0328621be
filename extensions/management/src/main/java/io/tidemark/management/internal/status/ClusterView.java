package io.tidemark.management.internal.status;

import io.tidemark.internal.format.Voter;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.partition.ArchiveStatus;
import io.tidemark.internal.partition.ReplicaStatus;
import io.tidemark.internal.partition.compaction.CompactionStatus;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Everything that one node knows about the cluster at one moment: its copy of the controller's
 * metadata, and the latest status report from each node. The dashboard's tables and the diagnosis
 * of problems are computed from this value, so they need no I/O.
 *
 * @param self the ID of the observing node
 * @param controller the ID of the active controller, or -1 if none is known
 * @param peers by node ID, each node's report or the reason why there is none
 * @param wallClockMs the time of the view, in milliseconds since the epoch
 */
public record ClusterView(
    int self,
    MetadataImage image,
    int controller,
    List<Voter> voters,
    Map<Integer, NodeObservation> peers,
    long wallClockMs) {
  /** The condition of a node. */
  public enum State {
    UP,
    /** The node is running, but the controller does not have it in service. */
    FENCED,
    UNREACHABLE,
    DOWN
  }

  /** Returns a node's latest report, or the reason why there is none. */
  public NodeObservation peer(int nodeId) {
    return peers.getOrDefault(
        nodeId, NodeObservation.withoutReport(NodeObservation.Contact.PENDING));
  }

  /** Returns the report of the observing node, without which no view is built. */
  public NodeReport ownReport() {
    NodeReport report = peer(self).report();
    if (report == null) {
      throw new IllegalStateException("the view lacks the report of its own node " + self);
    }
    return report;
  }

  /** Returns the reports of all nodes that have responded. */
  public Stream<NodeReport> reports() {
    return peers.values().stream().flatMap(peer -> Stream.ofNullable(peer.report()));
  }

  /** Derives a node's condition from its registration and from whether it responds to this node. */
  public State stateOf(RegisteredBroker broker) {
    return switch (peer(broker.id()).contact()) {
      case EXITED -> State.DOWN;
      case RESPONDED -> broker.isEligible() ? State.UP : State.FENCED;
      case PENDING -> {
        if (broker.isEligible()) {
          yield State.UP;
        }
        yield broker.interrupted() || broker.shuttingDown()
            ? stateWithoutReport(broker)
            : State.FENCED;
      }
      case UNRESPONSIVE -> stateWithoutReport(broker);
    };
  }

  /**
   * Decides whether a broker without a report is down or only unreachable. It is down if it
   * announced its shutdown, or was fenced before its session expired, which means that its process
   * exited.
   */
  private static State stateWithoutReport(RegisteredBroker broker) {
    boolean hasExited = broker.fenced() && broker.interrupted() && !broker.expired();
    if (broker.shuttingDown() || hasExited) {
      return State.DOWN;
    }
    return State.UNREACHABLE;
  }

  /**
   * Returns the IDs of the nodes in this state, except for those that the cluster {@linkplain
   * #mayStop does not need}.
   */
  public List<Integer> nodesInState(State state) {
    return image.brokers().values().stream()
        .filter(it -> stateOf(it) == state && !mayStop(it.id()))
        .map(RegisteredBroker::id)
        .toList();
  }

  /**
   * Returns whether the node can be stopped without effect, because it is not a voter, holds no
   * replicas and will not be assigned any.
   */
  public boolean mayStop(int nodeId) {
    return ClusterHealth.isSpare(nodeId, image)
        && voters.stream().noneMatch(it -> it.id() == nodeId);
  }

  /**
   * Returns whether a registered node is a voter of the controller quorum. A vote belongs to a data
   * directory, so a node that has lost its directory does not count.
   */
  public boolean isVoter(int nodeId) {
    UUID directory = image.requireBroker(nodeId).directoryId();
    return voters.stream().anyMatch(it -> it.id() == nodeId && it.directoryId().equals(directory));
  }

  /** Returns a replica's reported status, with offsets of −1 if the node has not reported it. */
  public ReplicaStatus replica(PartitionId partition, int node) {
    ReplicaStatus reported = peer(node).replicas().get(partition);
    if (reported != null) {
      return reported;
    }
    return new ReplicaStatus(
        partition,
        /* startOffset= */ -1,
        /* endOffset= */ -1,
        /* highWatermark= */ -1,
        /* bytes= */ 0,
        /* failure= */ null,
        /* damaged= */ false,
        CompactionStatus.NONE,
        /* aheadOfLeader= */ false,
        ArchiveStatus.NONE);
  }

  /**
   * Returns a partition's log as its leader has reported it. Without that report, the partition's
   * offsets are unknown, because any other replica may be behind.
   */
  public Optional<ReplicaStatus> leaderLog(PartitionId partition) {
    return Optional.of(replica(partition, image.requirePartition(partition).leader()))
        .filter(it -> it.startOffset() >= 0 && it.highWatermark() >= 0);
  }

  /**
   * Returns whether the metadata may be old, because this node knows no running controller. Nobody
   * then records that a leader has failed or that a replica has fallen behind.
   */
  public boolean isStale() {
    return controller < 0 || isDown(controller);
  }

  /**
   * Returns a partition's leader and ISR without the nodes that are down, which the metadata lists
   * until a controller has removed them.
   */
  public PartitionState partitionState(PartitionId partition) {
    PartitionState state = image.requirePartition(partition);
    if (state.replicas().stream().noneMatch(this::isDown)) {
      return state;
    }
    return new PartitionState(
        state.replicas(),
        state.isr().stream().filter(it -> !isDown(it)).toList(),
        state.elr(),
        isDown(state.leader()) ? PartitionState.NO_LEADER : state.leader(),
        state.leaderEpoch(),
        state.partitionEpoch(),
        state.recovering(),
        state.adding(),
        state.removing(),
        state.offline(),
        state.uncleanEpoch(),
        state.pinned(),
        state.lastKnownElr(),
        state.provisional());
  }

  private boolean isDown(int nodeId) {
    return peer(nodeId).contact() == NodeObservation.Contact.EXITED;
  }

  /**
   * Returns the ID of the coordinating node for each partition of the groups topic whose leader has
   * listed its groups.
   */
  public Map<Integer, Integer> respondingCoordinators() {
    Map<Integer, Integer> coordinators = new HashMap<>();
    for (PartitionId partition : image.partitionsOf(TopicName.GROUPS)) {
      int leader = image.requirePartition(partition).leader();
      NodeReport report = peer(leader).report();
      if (report != null
          && (report.coordinatorPartitions() == null
              || report.coordinatorPartitions().contains(partition.partition()))) {
        coordinators.put(partition.partition(), leader);
      }
    }
    return coordinators;
  }

  /**
   * Returns the number of partitions of the groups topic whose groups are missing from the reports.
   */
  public int countUnavailableCoordinators() {
    return image.partitionsOf(TopicName.GROUPS).size() - respondingCoordinators().size();
  }

  /**
   * Returns how many offsets a replica's log end is behind the leader's, or −1 if either is
   * unknown.
   */
  public long lag(PartitionId partition, int node) {
    long leaderEndOffset =
        replica(partition, image.requirePartition(partition).leader()).endOffset();
    long replicaEndOffset = replica(partition, node).endOffset();
    return leaderEndOffset < 0 || replicaEndOffset < 0
        ? -1
        : Math.max(0, leaderEndOffset - replicaEndOffset);
  }

  /**
   * Returns the largest lag, in offsets, of a follower in the partitions that this node leads. It
   * is unknown if a follower has not reported.
   */
  public Figure maxFollowerLag() {
    LongSummaryStatistics lags =
        image.partitionsOn(self).stream()
            .filter(it -> image.requirePartition(it).leader() == self)
            .flatMap(
                it ->
                    image.requirePartition(it).replicas().stream()
                        .filter(node -> node != self)
                        .map(node -> lag(it, node)))
            .mapToLong(Long::longValue)
            .summaryStatistics();
    return lags.getMin() < 0 ? Figure.unknown() : Figure.of(Math.max(0, lags.getMax()));
  }

  public String topicOf(PartitionId partition) {
    return image.requireTopic(partition.topicId()).name();
  }
}
