/**
 * The handlers of Kafka's APIs that find, write and read partitions. They only translate; the
 * partition's replica checks and stores the records. Start with {@code ProduceRequests} and {@code
 * FetchRequests}.
 */
package io.tidemark.internal.kafka.partition;
