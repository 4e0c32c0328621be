package io.tidemark.cluster.internal.hosting;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.replica.actor.LocalReplicas;
import io.tidemark.internal.replica.actor.RemoteReplicas;
import java.util.UUID;
import java.util.function.IntSupplier;

/**
 * The node's identity, broker and replicas, which {@link StandbyHost} needs to run state machines
 * and replicated journals on this node.
 *
 * @param incarnation of this process
 * @param voters returns how many voters the quorum is meant to have, which is the minimum number of
 *     brokers
 * @param address {@code host:port} of its actor system
 */
public record HostingContext(
    int self,
    UUID incarnation,
    IntSupplier voters,
    String address,
    BrokerApi broker,
    LocalReplicas replicas,
    RemoteReplicas remote) {}
