package io.tidemark.cluster;

import akka.Done;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.CoordinatedShutdown;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import akka.actor.typed.javadsl.Adapter;
import akka.annotation.ApiMayChange;
import com.typesafe.config.Config;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.internal.FailoverHistory;
import io.tidemark.cluster.internal.HostSettingsCheck;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.cluster.internal.node.NodeFailed;
import io.tidemark.cluster.internal.sharding.actor.StandInCoordinators;
import io.tidemark.common.NodeFailure;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.settings.ModuleSettingsChecks;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;

/**
 * The Akka extension that runs a Tidemark node, which acts as a broker and, if it is one of the
 * voters, takes part in the controller quorum. The actor system must have the provider {@code
 * cluster}, but topics and state machines do not depend on Akka's membership. This class is
 * thread-safe.
 *
 * <pre>{@code
 * Tidemark node = Tidemark.get(system);
 * node.whenFailed().thenRun(node::stop);
 * node.whenReady().thenCompose(ready -> node.client().ensureTopic(NewTopic.of("orders", 6)));
 * }</pre>
 *
 * <p>The node lives as long as its actor system. During a graceful shutdown, it first hands the
 * leadership of its partitions to other nodes.
 */
public final class Tidemark implements Extension {
  private static final Logger LOG = EscapingLogger.of(Tidemark.class);

  private static final ExtensionId<Tidemark> ID = ExtensionIds.typed(Tidemark::createExtension);

  private static Tidemark createExtension(ActorSystem<?> system) {
    try {
      Node node = Node.start(system);
      StandInCoordinators.start(system);
      return new Tidemark(node);
    } catch (RuntimeException | Error e) {
      // Otherwise the actor system could join the Akka cluster without a working node, and the
      // other nodes would rely on it.
      CoordinatedShutdown.get(system).runAll(new NodeFailed());
      system.terminate();
      throw e;
    }
  }

  private final Node node;
  private final Failovers failovers;

  private Tidemark(Node node) {
    this.node = node;
    this.failovers = new Failovers(FailoverHistory.of(node.system()));
    FatalFailureMonitor failureMonitor = FatalFailureMonitor.get(node.system());
    // On a new thread, because the failure may have blocked any dispatcher.
    failureMonitor
        .failure()
        .thenAcceptAsync(
            this::shutDownAfterFailure, task -> failureMonitor.startThread("tidemark-end", task));
  }

  /**
   * Shuts the actor system down after a fatal failure. The shutdown begins before the application's
   * failure callbacks run, so that they cannot replace its exit code, but waits for them, so that
   * the application learns the reason.
   */
  private void shutDownAfterFailure(NodeFailure failure) {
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
   * Returns the node of a typed or classic actor system. The node normally starts with the actor
   * system. Otherwise (see {@code tidemark.auto-start}), the first call starts it, without waiting
   * for the cluster. If startup fails, the actor system is terminated, so that other nodes do not
   * come to rely on a partly started process.
   *
   * @throws IllegalArgumentException if a setting is invalid. The message gives its path, its value
   *     and the allowed values
   * @throws IllegalStateException if the controller quorum's log is missing from the data
   *     directory, or an earlier start found the broker ID in use
   * @throws io.tidemark.common.StorageException if the data directory cannot be used, for example
   *     because this version does not support its feature level
   */
  public static Tidemark get(ClassicActorSystemProvider system) {
    return ID.apply(Adapter.toTyped(system.classicSystem()));
  }

  /**
   * Validates the settings of a node and of all Tidemark modules on the class path. Call this
   * before creating the actor system, to report mistakes before anything starts.
   *
   * @throws IllegalArgumentException if a setting is invalid. The message gives its path, its value
   *     and the allowed values
   */
  public static void checkSettings(Config config) {
    TidemarkSettings.check(config);
    HostSettingsCheck.check(config);
    ClassLoader application = Thread.currentThread().getContextClassLoader();
    ModuleSettingsChecks.run(
        config, Objects.requireNonNullElse(application, Tidemark.class.getClassLoader()));
  }

  /**
   * Returns the node's shared client for producers, consumers and administration. It stops together
   * with the node.
   */
  public TidemarkClient client() {
    return node.client();
  }

  /** Returns the actor system in which this node runs. */
  public ActorSystem<?> system() {
    return node.system();
  }

  /** Returns this node's broker ID. */
  public int brokerId() {
    return node.brokerId();
  }

  /**
   * Returns the {@code host:port} of this node's client port, for use with {@link
   * TidemarkClient#connect}. If {@code tidemark.ports.client} is not set, the first call opens that
   * port, so that everybody who reaches it can use the cluster, subject to its security settings. A
   * client connects to each partition's leader, so it needs the port open on every node.
   */
  public String clientAddress() {
    return node.clientAddress();
  }

  /**
   * Returns whether this node can stand in for another node, so that a rolling deployment may stop
   * the next one. This is the answer of the health check {@code /ready}, and needs no management
   * port. The method never blocks, so it is suitable for readiness checks.
   *
   * <p>A node is ready when it is {@linkplain #whenReady in service}, its replicas have caught up,
   * and it has loaded its state. If it has opened the management port, the application must also
   * have called {@link #markApplicationStarted}, so do not wait for this method during your
   * startup. A replica that falls behind later does not make the node unready, but six seconds
   * without contact with a controller do, and so do a failure and a shutdown.
   */
  public boolean isReady() {
    return reasonNotReady().isEmpty();
  }

  /**
   * Returns why {@link #isReady} is false, in the words of {@code /ready}, or nothing if the node
   * is ready. An example is "Node 3 is not ready: it waits for its replicas to catch up with their
   * leaders". The text is meant for people, and may change in any release. This method never
   * blocks.
   */
  public Optional<String> reasonNotReady() {
    return node.readiness()
        .reasonNotReady()
        .map(awaited -> "Node %s is not ready: it waits for %s".formatted(brokerId(), awaited));
  }

  /**
   * Returns a stage that completes when the node is first in service, so that your startup code can
   * create topics and send requests. The controller has then accepted the node, and no restore from
   * {@code tidemark.restore.from} is running. If the application has a downing provider, fast
   * failover, sharded actors or singletons, the node is also a member of the Akka cluster that the
   * controller quorum recognizes.
   *
   * <p>The node's replicas may still be catching up, so use {@link #isReady} for a readiness check.
   * The stage has no timeout, but fails with {@link IllegalStateException} if the actor system
   * terminates first.
   */
  public CompletionStage<Done> whenReady() {
    return ApplicationDispatcher.pool(system()).deliver(node.whenReady());
  }

  /**
   * Tells the node that the application has finished starting. Call it last, after you have started
   * your state machine types, entities and projections. On a node that opens the management port,
   * {@code /ready} and {@link #isReady} fail until then, so a rolling update stops at the first
   * node if a release fails during its startup.
   *
   * <p>Other nodes can be ready without this call. If you use {@link #isReady} as your readiness
   * check, make the call anyway, so that the check also waits for the state of the types that you
   * have started. It does not affect {@link #whenReady} or requests, and calling it again has no
   * further effect.
   */
  public void markApplicationStarted() {
    node.readiness().markApplicationStarted();
  }

  /**
   * Returns whether this node currently believes that it is the active controller. This method
   * never blocks.
   */
  public boolean isController() {
    return node.status().isController();
  }

  /** Returns the entity failovers that this node has observed. */
  @ApiMayChange
  public Failovers failovers() {
    return failovers;
  }

  /**
   * Forms the controller quorum with this node as its only voter, so that a new cluster can be
   * started one node at a time. The other configured voters are added as they start. Call this
   * method on one node, and only once in the life of a cluster. A node that has lost its disk must
   * join the existing quorum instead.
   *
   * <p>The method does not block. It has no effect if this node, or a voter that it can reach,
   * already knows of a quorum.
   *
   * @throws IllegalStateException if {@code tidemark.controller.bootstrap} is not {@code manual},
   *     or this node is not one of the configured voters
   */
  public void createQuorum() {
    node.createQuorum();
  }

  /**
   * Returns a stage that completes with the first failure that prevents this node from continuing.
   * It does not complete on a graceful shutdown.
   *
   * <p>After {@link NodeFailure.Reason#DIRECTORY_REJECTED}, the node can never join the cluster,
   * and the application should call {@link #stop}. After any other failure, the node terminates its
   * actor system itself.
   */
  public CompletionStage<NodeFailure> whenFailed() {
    return ApplicationDispatcher.pool(system()).deliver(node.whenFailed());
  }

  /**
   * Joins the Akka cluster that the controller quorum recognizes. If there is none, or all of its
   * members have stopped, the quorum chooses one node to form a new cluster. Use this instead of
   * seed nodes or another bootstrap mechanism. The node joins only after the controller has
   * accepted it as a broker.
   *
   * @param restartNode called if this node has downed itself, because it is not in the recognized
   *     Akka cluster although its application needs that. The function should terminate the actor
   *     system and arrange for a new one to start
   */
  public void joinCluster(Runnable restartNode) {
    node.joinCluster(restartNode);
  }

  /**
   * Shuts the node down by <b>terminating its actor system</b>, which by default runs coordinated
   * shutdown. The stage completes when the system has terminated, so its callbacks cannot use the
   * system's dispatchers. Calling this method again waits for the same termination.
   */
  public CompletionStage<Done> stop() {
    system().terminate();
    return ForeignStages.detach(system().getWhenTerminated());
  }
}
