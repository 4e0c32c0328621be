package io.tidemark.client.internal;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Extension;
import akka.actor.typed.ExtensionId;
import io.tidemark.internal.extension.ExtensionIds;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers which {@code TidemarkClient} the Tidemark node in this actor system has created for
 * itself. The application shares that client with the node's own services, so the application must
 * not be able to stop the client while the node runs. Clients also learn here why the node is not
 * ready, because this module cannot depend on the node's classes.
 */
public final class NodeOwnedClient implements Extension {
  private static final ExtensionId<NodeOwnedClient> ID =
      ExtensionIds.typed(system -> new NodeOwnedClient());

  private volatile @Nullable Object client;
  private volatile Supplier<Optional<String>> waitReason = Optional::empty;

  private NodeOwnedClient() {}

  public static NodeOwnedClient get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  public void set(Object client, Supplier<Optional<String>> waitReason) {
    this.client = client;
    this.waitReason = waitReason;
  }

  /** Returns what the node waits for, or nothing if it is ready or the actor system has no node. */
  public Optional<String> waitReason() {
    return waitReason.get();
  }

  public boolean isOwnedByNode(Object candidate) {
    return candidate.equals(client);
  }
}
