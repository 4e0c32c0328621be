package io.tidemark.cluster.internal;

import akka.actor.AbstractExtensionId;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.Extension;
import io.tidemark.internal.extension.ExtensionIds;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds callbacks that run when the Tidemark node of this actor system starts. Optional features,
 * such as fast failover, register here because calling {@code Tidemark.get} would itself start a
 * node. They thus stay inactive in unit tests that load the application's settings but never start
 * a node.
 */
public final class NodeStartHooks implements Extension {
  private static final AbstractExtensionId<NodeStartHooks> ID =
      ExtensionIds.classic(system -> new NodeStartHooks());

  private final List<Runnable> hooks = new ArrayList<>();
  private boolean started;

  public static NodeStartHooks of(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /**
   * Registers a hook to run when the node begins to start, or runs it now if the start has already
   * begun. The hook must not wait for the node.
   */
  public synchronized void add(Runnable hook) {
    if (started) {
      hook.run();
    } else {
      hooks.add(hook);
    }
  }

  /** Runs the registered hooks. If a hook throws, the node fails to start. */
  public synchronized void runAll() {
    started = true;
    hooks.forEach(Runnable::run);
    hooks.clear();
  }
}
