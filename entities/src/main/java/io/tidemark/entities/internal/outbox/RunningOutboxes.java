package io.tidemark.entities.internal.outbox;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.typed.ActorSystem;
import akka.stream.SharedKillSwitch;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The outboxes of a node. Two with one name would fence each other's transactions. Thread-safe. */
public final class RunningOutboxes implements Extension {
  private static final AbstractExtensionId<RunningOutboxes> ID =
      new AbstractExtensionId<>() {
        @Override
        public RunningOutboxes createExtension(ExtendedActorSystem system) {
          return new RunningOutboxes();
        }
      };

  private final Map<String, SharedKillSwitch> byName = new ConcurrentHashMap<>();

  public static RunningOutboxes get(ActorSystem<?> system) {
    return ID.get(system);
  }

  public void add(String name, SharedKillSwitch running) {
    if (byName.putIfAbsent(name, running) != null) {
      throw new IllegalStateException(
          "outbox '%s' already runs on this node; stop it first, or choose another name"
              .formatted(name));
    }
  }

  /** Keeps a newer outbox with the name. */
  public void remove(String name, SharedKillSwitch running) {
    byName.remove(name, running);
  }
}
