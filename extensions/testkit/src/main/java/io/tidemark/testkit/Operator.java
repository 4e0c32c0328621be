package io.tidemark.testkit;

import akka.annotation.ApiMayChange;
import com.typesafe.config.ConfigUtil;
import io.tidemark.client.TidemarkAdmin;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import io.tidemark.testkit.internal.nodes.TestNodeSettings;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Performs operational procedures such as scaling, rolling deployments and restores on a test
 * cluster with one JVM per node ({@link TidemarkProcesses}), so that a test can check how the
 * application copes with them.
 *
 * <pre>{@code
 * Operator operator = Operator.of(cluster);
 * operator.deploy(Path.of("target/next-release.jar"));
 * operator.awaitStatus(1, ClusterStatus::healthy);
 * }</pre>
 *
 * <p>Each method blocks until the nodes that it has started are ready. Waiting for a node or a
 * status fails with an {@link IllegalStateException} after three minutes.
 */
@ApiMayChange
public final class Operator {
  private final TidemarkProcesses cluster;

  private Operator(TidemarkProcesses cluster) {
    this.cluster = cluster;
  }

  /**
   * Creates an operator for a cluster.
   *
   * @throws IllegalArgumentException if the cluster was created without {@link
   *     TidemarkProcesses#withManagement}
   */
  public static Operator of(TidemarkProcesses cluster) {
    if (!cluster.hasManagement()) {
      throw new IllegalArgumentException(
          "An operator needs the management port; add withManagement()");
    }
    return new Operator(cluster);
  }

  /**
   * Returns the cluster's status as the given node sees it. If the node does not respond, the
   * status is unhealthy and has the problem {@code NO_STATUS}.
   *
   * <p>A node needs a few seconds to notice that it has lost contact with the others. Just after
   * {@link TidemarkProcesses#resume}, for example, it can still report a healthy cluster, although
   * it has been fenced. To wait for the recovery from a fault, therefore, ask every node.
   */
  public ClusterStatus status(int id) {
    cluster.checkNodes();
    return cluster.managementClient(id).fetchStatus();
  }

  /** Waits until the node's {@link #status} meets a condition, and returns that status. */
  public ClusterStatus awaitStatus(int id, Predicate<ClusterStatus> condition) {
    return ConditionPoller.pollUntil(
        "the expected status of node " + id,
        TidemarkProcesses.START_TIMEOUT,
        () -> status(id),
        condition);
  }

  /**
   * Starts additional nodes and returns their IDs. From its next start, every node is configured
   * with the first three nodes as voters. A cluster cannot grow while its only node lists only
   * itself as a voter, so that node is restarted as well.
   */
  public List<Integer> addNodes(int count) {
    List<Integer> existingIds = List.copyOf(cluster.ids());
    List<Integer> addedIds = Stream.generate(cluster.nodes()::addNode).limit(count).toList();
    cluster.resetClient();
    if (existingIds.size() == 1 && count > 0) {
      cluster.stop(existingIds.get(0));
      startAndAwaitReady(cluster.ids());
    } else {
      startAndAwaitReady(addedIds);
    }
    return addedIds;
  }

  /**
   * Moves all replicas off a running node, shuts it down gracefully, and unregisters it. Its ID is
   * not reused.
   */
  public void removeNode(int id) {
    TidemarkAdmin admin = cluster.client().admin();
    InProcessNodes.await(admin.drainBroker(cluster.checkNodeId(id)));
    ConditionPoller.pollUntil(
        "node " + id + " to be drained",
        TidemarkProcesses.START_TIMEOUT,
        () -> status(id),
        status -> cluster.managementClient(id).isDrained(id));
    cluster.stop(id);
    cluster.nodes().removeNode(id);
    // Retry, because the controller rejects the request until the node's broker session has ended.
    cluster.awaitResponse(
        "node " + id + " to be unregistered",
        () ->
            admin
                .unregisterBroker(id)
                .exceptionally(rejection -> null)
                .thenCompose(done -> admin.describeBrokers()),
        brokers -> brokers.stream().noneMatch(it -> it.id() == id));
  }

  /**
   * Performs a rolling deployment by restarting one node after another with a different release.
   * All nodes must be running.
   *
   * @param classPath jars and directories that precede the test's class path; pass none to deploy
   *     the test's own classes
   */
  public void deploy(Path... classPath) {
    cluster.nodes().useRelease(classPath);
    for (int id : cluster.ids()) {
      cluster.stop(id);
      startAndAwaitReady(List.of(id));
    }
  }

  /**
   * Restores the cluster from a backup after {@link TidemarkProcesses#loseSite}. The nodes form a
   * new cluster, so obtain a new client from {@link TidemarkProcesses#client} afterwards. As in
   * production, side effects such as consumers, timers and jobs are paused until {@link
   * #finishRestore}.
   *
   * @param url the backup store, as in {@code tidemark.restore.from}
   */
  public void restore(String url) {
    cluster.nodes().useSettings(settingsForRestore(url));
    cluster.resetClient();
    startAndAwaitReady(cluster.ids());
  }

  /** Confirms a restore and resumes the paused work, like {@code tidemark restore --finish}. */
  public void finishRestore() {
    InProcessNodes.await(cluster.client().admin().backups().finishRestore());
  }

  /**
   * Starts a separate single-node cluster that restores a backup as a drill, with the current
   * release and the same settings. The original cluster keeps running.
   *
   * @param url the backup store, as in {@code tidemark.restore.from}
   * @return the new cluster, which you must close
   */
  public TidemarkProcesses startRestoreDrill(String url) {
    TestNodeSettings settings = settingsForRestore(url).plus("tidemark.restore.drill = on");
    return new TidemarkProcesses(1, cluster.nodes().launchSpec(), settings).start();
  }

  /**
   * From now on, restarts any node that exits because it was downed, even if the test has injected
   * no fault. On an overloaded host, that can happen to any node. Other unexpected exits still fail
   * the test.
   *
   * @param onRestart receives the node's ID, on another thread
   */
  public void supervise(IntConsumer onRestart) {
    cluster.nodes().restartWhenDowned(onRestart);
  }

  private TestNodeSettings settingsForRestore(String url) {
    return cluster
        .nodes()
        .settings()
        .plus("tidemark.restore.from = " + ConfigUtil.quoteString(url));
  }

  private void startAndAwaitReady(List<Integer> ids) {
    ids.forEach(cluster::restart);
    ids.forEach(cluster::awaitReady);
  }
}
