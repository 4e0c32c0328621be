/**
 * Serves Kafka's wire protocol on a TCP port of each node, so that unmodified Kafka clients and
 * tools can use Tidemark. This package contains the network layer, and its subpackages translate
 * requests into calls of {@code BrokerApi}, the in-process interface to the node's broker.
 *
 * <p>{@code KafkaPort} accepts sockets and passes them to {@code KafkaConnectionLoop}, which serves
 * all connections on one thread, the network thread. {@code RequestRouter} parses each request and
 * calls the handler of its API. Handlers, and their callbacks for the broker's responses, run on
 * the network thread and must never block.
 *
 * <p>The port shares its heap with the application, and does not trust its clients. {@code
 * BoundedRequestParser} and {@code RequestDeduplicator} limit the cost of a single request, and
 * {@code KafkaRequestMemoryLimiter} limits the memory of all running requests.
 *
 * <p>To support another Kafka API, add a handler to {@code partition}, {@code group}, {@code
 * transaction} or {@code admin}, and register it in {@code RequestRouter} or {@code AdminApis}.
 */
package io.tidemark.internal.kafka;
