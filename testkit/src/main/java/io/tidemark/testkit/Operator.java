package io.tidemark.testkit;

import akka.annotation.ApiMayChange;
import com.typesafe.config.ConfigUtil;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.testkit.internal.nodes.ApplicationLaunchSpec;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import io.tidemark.testkit.internal.nodes.TestNodeSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Does to {@link TidemarkProcesses} what an operator does to a deployment. Each method returns when
 * the nodes that it has started are ready. Each wait fails after three minutes.
 */
@ApiMayChange
public final class Operator {
  private final TidemarkProcesses cluster;

  private Operator(TidemarkProcesses cluster) {
    this.cluster = cluster;
  }

  /** The processes need {@link TidemarkProcesses#withManagement}. */
  public static Operator of(TidemarkProcesses cluster) {
    if (!cluster.hasManagement()) {
      throw new IllegalArgumentException(
          "An operator needs the management port; add withManagement()");
    }
    return new Operator(cluster);
  }

  /** The cluster as this node sees it. Without an answer, the problem is {@code NO_STATUS}. */
  public ClusterStatus status(int id) {
    cluster.checkNodes();
    return cluster.management(id).status();
  }

  /**
   * Waits until the node's {@link #status} meets a condition, such as {@code
   * ClusterStatus::healthy}.
   */
  public ClusterStatus awaitStatus(int id, Predicate<ClusterStatus> condition) {
    return ConditionPoller.until(
        "another status of node " + id,
        TidemarkProcesses.START_TIMEOUT,
        () -> status(id),
        condition);
  }

  /**
   * Starts more nodes, and returns their IDs. From its next start, each node names the first three
   * as voters.
   */
  public List<Integer> addNodes(int count) {
    List<Integer> added = Stream.generate(cluster.nodes()::add).limit(count).toList();
    cluster.forgetClient();
    start(added);
    return added;
  }

  /** Drains a running node, stops it, and unregisters it. Its ID is not used again. */
  public void removeNode(int id) {
    TidemarkAdmin admin = cluster.client().admin();
    InProcessNodes.await(admin.drainBroker(cluster.checked(id)));
    awaitStatus(
        id,
        it -> it.problems().getOrDefault("DRAINING", "").contains("Node " + id + " is drained"));
    cluster.stop(id);
    cluster.nodes().remove(id);
    // The controller refuses until the node's session has ended.
    cluster.await(
        "node " + id + " to be unregistered",
        () ->
            admin
                .unregisterBroker(id)
                .exceptionally(refused -> null)
                .thenCompose(done -> admin.describeBrokers()),
        brokers -> brokers.stream().noneMatch(it -> it.id() == id));
  }

  /**
   * Restarts one node after the other with another release. All nodes must run.
   *
   * @param classPath jars and folders that come before the class path of the test; none for the
   *     test's own classes
   */
  public void deploy(Path... classPath) {
    ApplicationLaunchSpec before = cluster.nodes().application;
    cluster.nodes().application = before.withRelease(classPath);
    for (int id : cluster.ids()) {
      cluster.stop(id);
      start(List.of(id));
    }
  }

  /**
   * Starts all nodes with {@code tidemark.restore.from}, after {@link TidemarkProcesses#loseSite}.
   * They are a new cluster, so call {@link TidemarkProcesses#client} again.
   */
  public void restore(String url) {
    cluster.nodes().settings = restoring(url);
    cluster.forgetClient();
    start(cluster.ids());
  }

  /**
   * Starts a second cluster of one node, which rehearses a restore from this store. It has the
   * current release and the same settings. Close it yourself.
   */
  public TidemarkProcesses startRestoreDrill(String url) {
    TestNodeSettings settings = restoring(url).plus("tidemark.restore.rehearsal = on");
    return new TidemarkProcesses(1, cluster.nodes().application, settings).start();
  }

  /**
   * From now on, restarts each node that the others have removed from the Akka cluster, also
   * without a fault. On overloaded processors, that can happen to any node. Each other exit is a
   * failure.
   *
   * @param onRestart gets the node's ID, on another thread
   */
  public void supervise(IntConsumer onRestart) {
    cluster.nodes().onDowned = onRestart;
  }

  private TestNodeSettings restoring(String url) {
    return cluster.nodes().settings.plus("tidemark.restore.from = " + ConfigUtil.quoteString(url));
  }

  private void start(List<Integer> ids) {
    ids.forEach(cluster::restart);
    ids.forEach(cluster::awaitReady);
  }
}
