package io.tidemark.cluster.internal;

import akka.actor.typed.ActorSystem;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.partition.actor.LocalReplicas;
import io.tidemark.internal.partition.actor.RemoteReplicas;
import io.tidemark.internal.quorum.model.QuorumMember;
import io.tidemark.internal.storage.LocalStorage;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/**
 * The parts of a node that a {@link NodeService} may use. A service gets this record instead of the
 * node itself, because the node is complete only when its services exist.
 *
 * @param address the {@code host:port} of this node's actor system
 * @param incarnation distinguishes this run of the node from those before and after a restart
 * @param peers sends requests to the replicas on other nodes
 * @param registered completes when the controller has accepted this node. Until then, the node's
 *     metadata may be outdated
 */
public record NodeContext(
    ActorSystem<?> system,
    TidemarkSettings settings,
    String address,
    UUID incarnation,
    LocalStorage storage,
    NodeMetadataCache metadata,
    BrokerApi broker,
    LocalReplicas localReplicas,
    RemoteReplicas peers,
    CompletionStage<?> registered) {

  public int brokerId() {
    return settings.brokerId();
  }

  /**
   * Returns how many voters the quorum should have. The setting may be incomplete or outdated, so
   * it counts only with manual bootstrap, where the listed voters may not have joined yet.
   */
  public int expectedVoterCount() {
    boolean hasLateVoters = settings.bootstrap() == QuorumMember.Bootstrap.MANUAL;
    int knownVoters = metadata.voterAddressesOr(settings.voters()).size();
    return Math.max(knownVoters, hasLateVoters ? settings.voters().size() : 0);
  }
}
