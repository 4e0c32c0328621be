/**
 * How a client finds brokers and sends them requests, through either Akka's transport or the
 * brokers' client ports. Requests are retried, and metadata lookups are shared and throttled so
 * that clients do not overload a recovering cluster. Start with {@code ClusterNodes} and {@code
 * RequestRetrier}.
 */
package io.tidemark.client.internal.transport;
