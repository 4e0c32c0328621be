package io.tidemark.cluster;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.cluster.Cluster;
import io.tidemark.cluster.internal.AutoStartPolicy;
import io.tidemark.internal.text.EscapingLogger;
import org.slf4j.Logger;

/**
 * Starts the Tidemark node while its actor system is being created, unless {@code
 * tidemark.auto-start} is off or the actor system appears to belong to a unit test. {@code
 * tidemark-node.conf} lists this class among Akka's library extensions.
 *
 * <p>The other nodes need this node's vote and replicas even if the application never uses Tidemark
 * here, so the start cannot wait for the first use.
 */
final class NodeAutoStart extends AbstractExtensionId<Extension> {
  private static final Logger LOG = EscapingLogger.of(NodeAutoStart.class);

  @Override
  public Extension createExtension(ExtendedActorSystem system) {
    AutoStartPolicy.reasonToSkip(system.settings().config())
        .ifPresentOrElse(reason -> reportSkipped(system, reason), () -> Tidemark.get(system));
    return new Extension() {};
  }

  /**
   * Logs why no node starts, and warns if the actor system then joins other members. Such a system
   * is probably not a unit test, and the other members expect it to run a node.
   */
  private static void reportSkipped(ExtendedActorSystem system, String reason) {
    LOG.debug("No Tidemark node starts with {}, because {}", system.name(), reason);
    if (AutoStartPolicy.isClusterMemberInAutoMode(system.settings().config())) {
      Cluster cluster = Cluster.get(system);
      Runnable warnUnlessAlone =
          () -> {
            if (cluster.state().members().size() > 1) {
              LOG.warn(
                  "{} has joined other members, but was taken for a unit test, because {}. Until its"
                      + " first use of Tidemark it runs no node, so the cluster may be unavailable"
                      + " and fast failover cannot stop its entities. Set tidemark.auto-start = on,"
                      + " or off if no member needs Tidemark",
                  cluster.selfAddress(),
                  reason);
            }
          };
      cluster.registerOnMemberUp(warnUnlessAlone);
    }
  }
}
