package io.tidemark.internal.protocol.replica;

/**
 * A request that is addressed to a replica, but that the replica passes on to another component of
 * its node. These components thereby share the routing and the connections of replicas.
 *
 * <p>A {@link CoordinatorRequest} goes from the partition's leader to the transaction coordinator.
 * A {@link SessionRequest} goes to the actor that keeps the partition's state machines or journal
 * state on the receiving replica.
 *
 * @param <A> type of the response
 */
public sealed interface ForwardedRequest<A extends ReplicaResponse> extends ReplicaRequest<A>
    permits CoordinatorRequest, SessionRequest {}
