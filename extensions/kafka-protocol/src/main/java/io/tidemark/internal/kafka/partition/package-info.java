/**
 * Handles the Kafka APIs with which clients locate, write and read partitions: Metadata, Produce,
 * Fetch, ListOffsets and OffsetForLeaderEpoch.
 *
 * <p>A Kafka request can cover many partitions, whereas Tidemark's requests to a replica cover one.
 * The handlers therefore split each request and combine the responses. Record batches need no
 * conversion, because Tidemark stores them in Kafka's format. Start with {@code ProduceRequests}
 * and {@code FetchRequests}.
 */
package io.tidemark.internal.kafka.partition;
