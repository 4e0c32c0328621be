package io.tidemark.cluster;

import akka.Done;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.Adapter;
import com.typesafe.config.Config;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.cluster.internal.node.NodeFailed;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tidemark in an actor system. The first {@link #get} starts a node: a broker, and a member of the
 * controller quorum. The system must be a member of an Akka cluster, or join one soon.
 *
 * <p>During an orderly shutdown, other nodes take over this node's leaderships first.
 */
public final class Tidemark implements Extension {
  private static final Logger LOG = LoggerFactory.getLogger(Tidemark.class);

  private static final class Id extends ExtensionId<Tidemark> {
    private static final Id INSTANCE = new Id();

    @Override
    public Tidemark createExtension(ActorSystem<?> system) {
      try {
        return new Tidemark(Node.start(system));
      } catch (RuntimeException | Error e) {
        // Otherwise it could join the Akka cluster, and the other nodes would rely on it.
        CoordinatedShutdown.get(system).runAll(new NodeFailed());
        system.terminate();
        throw e;
      }
    }
  }

  private final Node node;
  private final Failovers failovers;

  private Tidemark(Node node) {
    this.node = node;
    this.failovers = new Failovers(node.failovers());
    FatalFailureMonitor supervisor = FatalFailureMonitor.get(node.system());
    // On a new thread, because the failure may have blocked any dispatcher.
    supervisor.failure().thenAcceptAsync(this::end, task -> supervisor.start("tidemark-end", task));
  }

  /**
   * The shutdown begins first, so that a callback cannot replace its exit code. It then waits for
   * the callbacks, so that the application learns the reason.
   */
  private void end(NodeFailure failure) {
    LOG.error(
        "Node {} has failed, and terminates its actor system. {}", brokerId(), failure.message());
    CompletableFuture<Done> reported = new CompletableFuture<>();
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system());
    shutdown.addTask(
        CoordinatedShutdown.PhaseBeforeServiceUnbind(), "tidemark-report", () -> reported);
    shutdown.runAll(new NodeFailed());
    node.reportFailure(failure);
    reported.complete(Done.getInstance());
    system().terminate();
  }

  /**
   * Returns the system's node, and starts it at the first call. When the start fails, the actor
   * system is terminated, so that no half-started process stays.
   *
   * @throws IllegalArgumentException when a setting is wrong; names path, value and what is allowed
   * @throws IllegalStateException when the controller quorum's log was removed from the directory
   * @throws io.tidemark.common.StorageException when the directory cannot be used, for example
   *     because this version does not support its feature level
   */
  public static Tidemark get(ClassicActorSystemProvider system) {
    return Id.INSTANCE.apply(Adapter.toTyped(system.classicSystem()));
  }

  /**
   * Checks the settings of a node, its storage and its clients, before there is an actor system.
   *
   * @throws IllegalArgumentException when one is wrong; names path, value and what is allowed
   */
  public static void checkSettings(Config config) {
    TidemarkSettings.check(config);
  }

  /** Producers, readers and topics. */
  public TidemarkClient client() {
    return node.client();
  }

  /** The actor system in which this node runs. */
  public ActorSystem<?> system() {
    return node.system();
  }

  /** This node's broker id. */
  public int brokerId() {
    return node.brokerId();
  }

  /** The {@code host:port} for {@link TidemarkClient#connect}. */
  public String clientAddress() {
    return node.clientAddress();
  }

  /**
   * Whether the controller has accepted this node, and the node has heard from it in the last six
   * seconds. False after the node has failed, and while {@code tidemark.restore.from} fills the
   * cluster. For readiness checks: it never waits.
   */
  public boolean isReady() {
    return node.isReady();
  }

  /**
   * Completes when {@link #isReady} is true for the first time. It has no time limit. It fails with
   * {@link IllegalStateException} if the actor system ends before.
   */
  public CompletionStage<Done> whenReady() {
    return ApplicationDispatcher.pool(system()).deliver(node.whenReady());
  }

  /** Whether this node is the active controller, as far as it knows. Never waits. */
  public boolean isController() {
    return node.isController();
  }

  /** Which nodes were fenced, and how long their entities were away. */
  public Failovers failovers() {
    return failovers;
  }

  /**
   * Forms the controller quorum with this node alone, for a first start node by node. The other
   * voters of the settings are added when they run. Call it on one node, and once in the life of a
   * cluster. A node that lost its disk must join the existing quorum instead.
   *
   * <p>Returns at once. Has no effect when this node, or a voter that it reaches, knows a quorum.
   *
   * @throws IllegalStateException unless {@code tidemark.controller.bootstrap = manual}, and this
   *     node is one of the voters
   */
  public void createQuorum() {
    node.createQuorum();
  }

  /**
   * Completes with the reason when this node's directory has the data of another cluster, or is a
   * copy of another node's. Such a node can never join this cluster: end it.
   *
   * <p>It also completes when the node has failed: one of its vital actors or threads has failed,
   * or this version does not support the cluster's feature level. The node then terminates its
   * actor system by itself.
   */
  public CompletionStage<NodeFailure> whenFailed() {
    return ApplicationDispatcher.pool(system()).deliver(node.whenFailed());
  }

  /**
   * Joins the Akka cluster of the active controller. If this node is the controller, it forms the
   * cluster. For systems without seed nodes or another way to join.
   *
   * @param restartNode runs when this node is in another cluster than the controller. End the actor
   *     system then, and start a new one
   */
  public void joinCluster(Runnable restartNode) {
    node.joinCluster(restartNode);
  }

  public CompletionStage<Done> stop() {
    system().terminate();
    return system().getWhenTerminated();
  }
}
