package io.tidemark.chaos;

import io.tidemark.chaos.workload.OperationTimeline;
import io.tidemark.internal.cli.local.ProcessCluster;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Tells the chaos test whether the cluster has recovered from a fault, so that the next fault can
 * be injected. Recovery means that there is an active controller, no broker is fenced, every
 * partition has a leader, every replica has been in sync since the fault, and every client workload
 * completes operations again. A node that a fault still keeps down is exempt.
 */
final class ClusterRecoveryCheck {
  private static final long RESPONSE_TIMEOUT_SECONDS = 2;

  private final ProcessCluster cluster;
  private final Map<String, OperationTimeline> timelines;
  private final InSyncReplicaTracker isrTracker = new InSyncReplicaTracker();
  private final Supplier<Set<Integer>> expectedNodes;
  private final Supplier<Set<Integer>> readyNodes;
  private int controllerId = -1;

  /**
   * Creates the check.
   *
   * @param expectedNodes returns the nodes that no fault keeps down
   * @param readyNodes returns the nodes that have become ready since their last start
   */
  ClusterRecoveryCheck(
      ProcessCluster cluster,
      Map<String, OperationTimeline> timelines,
      Supplier<Set<Integer>> expectedNodes,
      Supplier<Set<Integer>> readyNodes) {
    this.expectedNodes = expectedNodes;
    this.readyNodes = readyNodes;
    this.cluster = cluster;
    this.timelines = timelines;
  }

  /** Returns the active controller's node ID as of the last check, or -1. */
  int controllerId() {
    return controllerId;
  }

  /**
   * Describes what has not yet recovered since the given time, or returns null if everything has.
   */
  String findProblem(long sinceNanos) throws InterruptedException {
    try {
      var nodes = awaitResponse(cluster.client().describeCluster());
      controllerId = nodes.controllerId();
      if (!expectedNodes.get().contains(controllerId)
          || !nodes.unfenced().containsAll(expectedNodes.get())) {
        isrTracker.reset();
        return "the controller is %s, and nodes %s serve".formatted(controllerId, nodes.unfenced());
      }
      String laggingTopic = null;
      for (String topic : awaitResponse(cluster.client().admin().listTopics()).keySet()) {
        laggingTopic = hasRecovered(topic) ? laggingTopic : topic;
      }
      if (laggingTopic != null) {
        return "a replica of " + laggingTopic + " is not in sync";
      }
    } catch (ExecutionException | TimeoutException e) {
      return "the request to describe the cluster failed: " + e;
    }
    if (!readyNodes.get().containsAll(expectedNodes.get())) {
      return "only nodes " + readyNodes.get() + " are ready";
    }
    return haveWorkloadsProgressedSince(sinceNanos)
        ? null
        : "the workloads " + stalledWorkloads(sinceNanos) + " stall";
  }

  /**
   * Forgets which replicas have been in sync. Call it after each fault, so that every replica has
   * to be seen in the ISR again.
   */
  void reset() {
    isrTracker.reset();
  }

  private boolean hasRecovered(String topic)
      throws InterruptedException, ExecutionException, TimeoutException {
    var partitions = awaitResponse(cluster.client().describeTopic(topic)).partitions();
    boolean allRecovered = true;
    for (int i = 0; i < partitions.size(); i++) {
      var state = partitions.get(i);
      List<Integer> replicas =
          state.replicas().stream().filter(expectedNodes.get()::contains).toList();
      allRecovered &=
          state.leader() >= 0 && isrTracker.hasRecovered(topic + "-" + i, replicas, state.isr());
    }
    return allRecovered;
  }

  boolean haveWorkloadsProgressedSince(long sinceNanos) {
    return stalledWorkloads(sinceNanos).isEmpty();
  }

  private List<String> stalledWorkloads(long sinceNanos) {
    return timelines.keySet().stream()
        .filter(it -> !timelines.get(it).hasProgressedSince(sinceNanos))
        .toList();
  }

  private static <T> T awaitResponse(CompletionStage<T> stage)
      throws InterruptedException, ExecutionException, TimeoutException {
    return stage.toCompletableFuture().get(RESPONSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
