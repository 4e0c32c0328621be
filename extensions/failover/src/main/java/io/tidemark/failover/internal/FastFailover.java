package io.tidemark.failover.internal;

import akka.Done;
import akka.actor.AbstractExtensionId;
import akka.actor.CoordinatedShutdown;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.ExtensionIdProvider;
import akka.actor.Props;
import akka.stream.SystemMaterializer;
import com.typesafe.config.Config;
import io.tidemark.cluster.internal.NodeStartHooks;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.text.EscapingLogger;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;

/**
 * Starts fast failover together with the node. Fast failover lets Tidemark's controller quorum,
 * instead of Akka's slower split-brain resolver, decide when a failed node's sharded entities and
 * singletons restart elsewhere. {@code tidemark-failover.conf} lists this class as a library
 * extension.
 *
 * <p>It is not a downing provider, because Akka refuses a joining node whose provider differs from
 * the cluster's, which would rule out a rolling deployment. The application keeps its provider, and
 * members recognize each other's fast failover by a cluster role.
 */
public final class FastFailover extends AbstractExtensionId<Extension>
    implements ExtensionIdProvider {
  private static final Logger LOG = EscapingLogger.of(FastFailover.class);
  private static final FastFailover INSTANCE = new FastFailover();

  /**
   * Makes a configuration that includes {@code tidemark-failover.conf} twice load one extension.
   */
  @Override
  public FastFailover lookup() {
    return INSTANCE;
  }

  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    NodeStartHooks.of(system).add(() -> start(system));
    LateNodeStarter.spawnIfNeeded(system);
    return new Extension() {};
  }

  /** Makes this node's entities depend on the lease, and starts the actor that renews the lease. */
  private static void start(ExtendedActorSystem system) {
    Config config = system.settings().config();
    FailoverSettingsCheck.warnings(config, system.provider().deployer()).forEach(LOG::warn);
    EntityLeaseGate gate = EntityLeaseGate.of(system);
    gate.enable();
    // If the handoff times out, Akka lets the node leave while its entities still run. Pause them
    // before other nodes start them.
    CoordinatedShutdown.get(system)
        .addTask(
            FailoverSettingsCheck.END_LEASE_PHASE,
            "stop-entities",
            () -> {
              gate.closePermanently();
              return CompletableFuture.completedFuture(Done.getInstance());
            });
    // Akka caches the materializer's dispatcher on first use. If an entity were first, all users
    // would get the entities' dispatcher (see InheritedDispatcher).
    SystemMaterializer.get(system).materializer().executionContext();
    system.systemActorOf(
        Props.create(FailoverActor.class, FailoverActor::new)
            .withDispatcher(Node.CONTROL_DISPATCHER),
        "tidemark-failover");
  }
}
