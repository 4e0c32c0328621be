package io.tidemark.internal.protocol.replica;

/**
 * A request that the leader of a partition does not answer itself. The leader forwards it to the
 * coordinators of its broker, and the kind of coordinator that knows the request answers it. The
 * partition belongs to that kind's internal topic. A {@code SessionRequest} goes to the standby of
 * whichever replica gets it.
 *
 * @param <A> type of the response
 */
public sealed interface ForwardedRequest<A extends ReplicaResponse> extends ReplicaRequest<A>
    permits CoordinatorRequest, SessionRequest {}
