package io.tidemark.cluster.internal.hosting;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.replica.actor.LocalReplicas;
import io.tidemark.internal.replica.actor.RemoteReplicas;
import java.util.UUID;
import java.util.function.IntSupplier;

/**
 * Bundles what a node passes to {@link StandbyHost}, the class that runs state machines and
 * replicated journals on top of the node's replicas: the node's identity, and access to its broker
 * and to local and remote replicas.
 *
 * @param brokerId this node's broker ID
 * @param incarnation an ID that distinguishes this run of the node from runs before and after a
 *     restart
 * @param expectedVoterCount returns how many voters the controller quorum is meant to have, and
 *     thus how many brokers to expect at least
 * @param address the {@code host:port} of this node's actor system
 */
public record HostingContext(
    int brokerId,
    UUID incarnation,
    IntSupplier expectedVoterCount,
    String address,
    BrokerApi broker,
    LocalReplicas replicas,
    RemoteReplicas remoteReplicas) {}
