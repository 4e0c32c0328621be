/**
 * The requests, responses and metadata records of Tidemark's own protocol, as plain values. {@code
 * wire} wraps them for actors and the network, and Kafka's protocol is in the module {@code
 * kafka-protocol}. Start with {@code Request}, {@code ProduceRequest} and {@code FetchRequest}.
 */
package io.tidemark.protocol;
