package io.tidemark.cluster;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import io.tidemark.cluster.internal.AutoStartPolicy;
import io.tidemark.internal.text.EscapingLogger;

/**
 * Starts the node while its actor system is being created. {@code tidemark-node.conf} lists this
 * class among Akka's library extensions.
 *
 * <p>The other nodes need this node's vote and replicas even if the application never uses Tidemark
 * here, so the start cannot wait for the first use.
 */
final class NodeAutoStart extends AbstractExtensionId<Extension> {
  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    AutoStartPolicy.reasonToSkip(system.settings().config())
        .ifPresentOrElse(
            reason ->
                EscapingLogger.of(NodeAutoStart.class)
                    .debug("No Tidemark node starts with {}, because {}", system.name(), reason),
            () -> Tidemark.get(system));
    return new Extension() {};
  }
}
