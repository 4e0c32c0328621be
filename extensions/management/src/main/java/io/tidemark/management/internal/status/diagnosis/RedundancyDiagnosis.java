package io.tidemark.management.internal.status.diagnosis;

import io.tidemark.internal.controller.decision.ReplicaAssignment;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.RegisteredBroker;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.metadata.ReplicaCount;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.QuantityFormatter;
import io.tidemark.management.internal.status.diagnosis.Problem.Kind;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/**
 * Finds the reasons why a cluster would not survive the loss of one node or one rack. Nothing fails
 * while all nodes are running, so an operator would otherwise learn of the missing redundancy only
 * during an outage.
 */
final class RedundancyDiagnosis {
  private static final int MAX_TOPIC_NAMES = 3;

  private final ClusterView view;
  private final MetadataImage image;
  private final List<Problem> problems = new ArrayList<>();

  private RedundancyDiagnosis(ClusterView view) {
    this.view = view;
    this.image = view.image();
  }

  static List<Problem> findProblems(ClusterView view) {
    List<Integer> neededNodes =
        view.image().brokers().values().stream()
            .map(RegisteredBroker::id)
            .filter(it -> !view.mayStop(it))
            .toList();
    if (neededNodes.size() == 1 && view.voters().size() == 1) {
      return List.of(
          Kind.SINGLE_NODE.of(
              "Node %s is alone: no other node has a copy of its data.", neededNodes.get(0)));
    }
    RedundancyDiagnosis diagnosis = new RedundancyDiagnosis(view);
    diagnosis.checkVoters();
    diagnosis.checkReplicas();
    diagnosis.checkRacks();
    return diagnosis.problems;
  }

  /**
   * Checks that the quorum has enough voters, and that the nodes' voter settings are current. It
   * uses the smallest voter set that any voter reports, because a new voter adds redundancy only
   * once the others know of it.
   */
  private void checkVoters() {
    int voters =
        view.voters().stream()
            .map(it -> view.peer(it.id()).report())
            .filter(Objects::nonNull)
            .mapToInt(it -> it.broker().voters().size())
            .filter(it -> it > 0)
            .reduce(view.voters().size(), Math::min);
    if (voters > 0 && voters < ReplicaCount.MIN_FAULT_TOLERANT) {
      problems.add(
          Kind.TOO_FEW_VOTERS.of(
              "The controller quorum has %s, and needs %s to survive the loss of one.",
              QuantityFormatter.count(voters, "voter"), ReplicaCount.MIN_FAULT_TOLERANT));
    }
    view.peers()
        .forEach(
            (id, peer) -> {
              if (peer.report() != null && peer.report().hasOutdatedVoters()) {
                problems.add(
                    Kind.VOTERS_SETTING_OUTDATED.of(
                        "Node %s names no other active node in tidemark.controller.voters. With an empty directory, it may not find the cluster, or form a new one.",
                        id));
              }
            });
  }

  /** Reports the topics that would lose records or become unavailable if one node failed. */
  private void checkReplicas() {
    reportTopicsAtRisk(
        Kind.TOO_FEW_REPLICAS,
        "The loss of one node would lose records of %s, with only one replica.",
        (topic, id) -> image.requirePartition(id).replicationFactor() == 1);
    reportTopicsAtRisk(
        Kind.TOO_FEW_REPLICAS,
        "The loss of one node would stop writes to %s, where min-insync-replicas needs all replicas.",
        (topic, id) -> {
          int replicas = image.requirePartition(id).replicationFactor();
          return replicas > 1 && topic.config().minIsr(replicas) == replicas;
        });
    reportTopicsAtRisk(
        Kind.NO_STANDBY,
        "The loss of one node would stop requests to %s: fewer than two replicas have loaded the state.",
        this::lacksStandby);
  }

  /**
   * Reports each rack that the cluster cannot do without. A cluster in a single rack is not meant
   * to survive its loss, and what already depends on one node is reported by the other checks.
   */
  private void checkRacks() {
    Map<String, Set<Integer>> racks = new TreeMap<>();
    for (RegisteredBroker broker : image.brokers().values()) {
      if (!view.mayStop(broker.id())) {
        racks.computeIfAbsent(broker.rack(), absent -> new HashSet<>()).add(broker.id());
      }
    }
    if (racks.size() > 1) {
      racks.forEach(this::checkRack);
    }
  }

  /**
   * Reports a rack whose loss would leave the controller quorum without a majority, or a partition
   * below its min ISR.
   */
  private void checkRack(String rack, Set<Integer> nodes) {
    long voters = view.voters().stream().filter(it -> nodes.contains(it.id())).count();
    if (voters > 1 && 2 * voters >= view.voters().size()) {
      problems.add(
          Kind.CRITICAL_RACK.of(
              "The loss of rack '%s' would stop the cluster, because it has %s of the %s controller voters.",
              rack, voters, view.voters().size()));
      return;
    }
    formatTopicsAtRisk(
            (topic, id) -> {
              PartitionState state = image.requirePartition(id);
              List<Integer> replicas = ReplicaAssignment.of(state).original();
              long inRack = replicas.stream().filter(nodes::contains).count();
              return inRack > 1
                  && replicas.size() - inRack < topic.config().minIsr(state.replicationFactor());
            })
        .map(
            topics ->
                Kind.CRITICAL_RACK.of(
                    "The loss of rack '%s' would stop writes to %s, because the other racks have fewer replicas than min-insync-replicas.",
                    rack, topics))
        .ifPresent(problems::add);
  }

  /**
   * Returns whether a partition has several in-sync replicas, but fewer than two have loaded its
   * state. Types that no node runs are ignored, because they have no requests to interrupt.
   */
  private boolean lacksStandby(TopicImage topic, PartitionId id) {
    PartitionState state = image.requirePartition(id);
    return TopicName.hasStandbys(topic.name())
        && !image.hostsOf(topic.name()).isEmpty()
        && state.isr().size() > 1
        && state.isr().stream()
                .map(it -> view.peer(it).report())
                .filter(it -> it != null && it.loaded().contains(id))
                .count()
            < 2;
  }

  /**
   * Adds one problem that names the topics with a partition at risk, if there are any.
   *
   * @param format the problem's summary, with {@code %s} in place of the topics
   */
  private void reportTopicsAtRisk(
      Kind kind, String format, BiPredicate<TopicImage, PartitionId> isAtRisk) {
    formatTopicsAtRisk(isAtRisk).ifPresent(topics -> problems.add(kind.of(format, topics)));
  }

  /** Names the first few topics that have a partition at risk. */
  private Optional<String> formatTopicsAtRisk(BiPredicate<TopicImage, PartitionId> isAtRisk) {
    List<String> names =
        image.topicsByName().values().stream()
            .filter(
                topic ->
                    image.partitionsOf(topic.name()).stream()
                        .anyMatch(id -> isAtRisk.test(topic, id)))
            .map(it -> "'" + it.name() + "'")
            .sorted()
            .toList();
    if (names.isEmpty()) {
      return Optional.empty();
    }
    int shown = Math.min(MAX_TOPIC_NAMES, names.size());
    String more = shown < names.size() ? " and %s more".formatted(names.size() - shown) : "";
    return Optional.of(
        (shown == 1 ? "topic " : "topics ") + String.join(", ", names.subList(0, shown)) + more);
  }
}
