package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.processes.Polling;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Creates, replaces and deletes pods by the rules of Kubernetes' StatefulSet controller. It acts
 * only while the test waits in {@link #await}, so that each test reads as a sequence of steps.
 */
final class StatefulSet {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private final Cluster cluster;
  private final Map<Integer, Pod> pods = new ConcurrentSkipListMap<>();
  private int replicas;
  private PodTemplate template;

  StatefulSet(Cluster cluster, PodTemplate template) {
    assertThat(cluster.manifests.statefulSet().path("podManagementPolicy").asText())
        .as("the only policy that this class imitates")
        .isEqualTo("Parallel");
    this.cluster = cluster;
    this.template = template;
    replicas = cluster.manifests.statefulSet().required("replicas").asInt();
  }

  List<Pod> pods() {
    return List.copyOf(pods.values());
  }

  Pod pod(int index) {
    return pods.get(index);
  }

  PodTemplate template() {
    return template;
  }

  void setTemplate(PodTemplate newTemplate) {
    template = newTemplate;
  }

  void scale(int newReplicas) {
    replicas = newReplicas;
  }

  /** Waits until there is the desired number of pods, and all are up to date and ready. */
  void awaitRollout() {
    await(
        replicas + " ready pods with the current template",
        () ->
            pods.size() == replicas
                && pods().stream().allMatch(pod -> pod.isReady() && pod.template.equals(template)));
  }

  /** Does the controller's work until a condition holds, or a pod reports a failure. */
  void await(String what, Callable<Boolean> condition) {
    Polling.await(what, TIMEOUT)
        .pollInterval(Duration.ofMillis(200))
        .until(
            () -> {
              cluster.events.assertNoFailure();
              reconcile();
              return condition.call();
            });
  }

  private void reconcile() throws IOException {
    pods.values().removeIf(Pod::isGone);
    for (int index = 0; index < replicas; index++) {
      if (!pods.containsKey(index)) {
        pods.put(index, new Pod(cluster, index, template));
      }
    }
    pods.forEach(
        (index, pod) -> {
          if (index >= replicas) {
            pod.delete();
          }
        });
    continueRollingUpdate();
  }

  /** Goes from the highest index down, and passes only pods that are up to date and ready. */
  private void continueRollingUpdate() {
    for (int index = replicas - 1; index >= 0; index--) {
      Pod pod = pods.get(index);
      if (!pod.template.equals(template)) {
        pod.delete();
      }
      if (!pod.isReady()) {
        return;
      }
    }
  }
}
