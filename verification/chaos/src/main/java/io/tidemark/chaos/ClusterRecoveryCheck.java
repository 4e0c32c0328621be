package io.tidemark.chaos;

import io.tidemark.chaos.workload.OperationTimeline;
import io.tidemark.internal.cli.local.ProcessCluster;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Tells the chaos test whether the cluster has recovered from a fault, so that the next fault can
 * be injected. Recovery means that there is an active controller, no broker is fenced, every
 * partition has a leader, every replica has been in sync since the fault, and every client workload
 * completes operations again.
 */
final class ClusterRecoveryCheck {
  private static final long ANSWER_SECONDS = 2;

  private final ProcessCluster cluster;
  private final Map<String, OperationTimeline> timelines;
  private final InSyncReplicaTracker inSync = new InSyncReplicaTracker();
  private int controller = -1;

  ClusterRecoveryCheck(ProcessCluster cluster, Map<String, OperationTimeline> timelines) {
    this.cluster = cluster;
    this.timelines = timelines;
  }

  /** Returns the active controller's node ID as of the last check, or -1. */
  int controller() {
    return controller;
  }

  /**
   * Describes what has not yet recovered since the given time, or returns null if everything has.
   */
  String problem(long since) throws InterruptedException {
    try {
      var nodes = answer(cluster.client().describeCluster());
      controller = nodes.controllerId();
      if (controller < 0 || nodes.unfenced().size() < cluster.nodes().count()) {
        inSync.forget();
        return "the controller is %s, and nodes %s serve".formatted(controller, nodes.unfenced());
      }
      String behind = null;
      for (String topic : answer(cluster.client().admin().listTopics()).keySet()) {
        behind = hasRecovered(topic) ? behind : topic;
      }
      if (behind != null) {
        return "a replica of " + behind + " is not in sync";
      }
    } catch (ExecutionException | TimeoutException e) {
      return "the request to describe the cluster failed: " + e;
    }
    return haveLoadsWorkedSince(since) ? null : "the workloads " + stalled(since) + " stall";
  }

  /** Forgets which replicas have been in sync. Call it after each fault, so that every replica has to be seen in the ISR again. */
  void reset() {
    inSync.forget();
  }

  private boolean hasRecovered(String topic)
      throws InterruptedException, ExecutionException, TimeoutException {
    var partitions = answer(cluster.client().describeTopic(topic)).partitions();
    boolean all = true;
    for (int i = 0; i < partitions.size(); i++) {
      var state = partitions.get(i);
      all &=
          state.leader() >= 0
              && inSync.hasRecovered(topic + "-" + i, state.replicas(), state.isr());
    }
    return all;
  }

  boolean haveLoadsWorkedSince(long time) {
    return stalled(time).isEmpty();
  }

  private List<String> stalled(long since) {
    return timelines.keySet().stream()
        .filter(it -> !timelines.get(it).hasWorkedSince(since))
        .toList();
  }

  private static <T> T answer(CompletionStage<T> stage)
      throws InterruptedException, ExecutionException, TimeoutException {
    return stage.toCompletableFuture().get(ANSWER_SECONDS, TimeUnit.SECONDS);
  }
}
