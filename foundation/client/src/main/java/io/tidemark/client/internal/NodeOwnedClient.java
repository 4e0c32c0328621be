package io.tidemark.client.internal;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which {@code TidemarkClient} the Tidemark node in this actor system has created for
 * itself. The application shares that client with services such as outboxes, so the application
 * must not be able to stop the client while the node runs.
 */
public final class NodeOwnedClient implements Extension {
  private static final ExtensionId<NodeOwnedClient> ID =
      new ExtensionId<>() {
        @Override
        public NodeOwnedClient createExtension(ActorSystem<?> system) {
          return new NodeOwnedClient();
        }
      };

  private volatile @Nullable Object client;

  private NodeOwnedClient() {}

  public static NodeOwnedClient get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  public void set(Object client) {
    this.client = client;
  }

  public boolean isOwnedByNode(Object candidate) {
    return candidate.equals(client);
  }
}
