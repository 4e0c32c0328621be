package io.tidemark.entities.internal.outbox;

import akka.actor.AbstractExtensionId;
import akka.actor.Extension;
import akka.actor.typed.ActorSystem;
import akka.stream.SharedKillSwitch;
import io.tidemark.internal.extension.ExtensionIds;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Prevents an application from starting two outboxes with the same name on one node. They would use
 * the same transactional IDs, and keep aborting each other's transactions. This class is
 * thread-safe.
 */
public final class RunningOutboxes implements Extension {
  private static final AbstractExtensionId<RunningOutboxes> ID =
      ExtensionIds.classic(system -> new RunningOutboxes());

  private final Map<String, SharedKillSwitch> byName = new ConcurrentHashMap<>();

  public static RunningOutboxes get(ActorSystem<?> system) {
    return ID.get(system);
  }

  /**
   * Registers a starting outbox, which its kill switch identifies.
   *
   * @throws IllegalStateException if an outbox with the same name already runs on this node
   */
  public void register(String name, SharedKillSwitch killSwitch) {
    if (byName.putIfAbsent(name, killSwitch) != null) {
      throw new IllegalStateException(
          "outbox '%s' already runs on this node; stop it first, or choose another name"
              .formatted(name));
    }
  }

  /** Unregisters an outbox, unless a newer one has taken its name in the meantime. */
  public void unregister(String name, SharedKillSwitch killSwitch) {
    byName.remove(name, killSwitch);
  }
}
