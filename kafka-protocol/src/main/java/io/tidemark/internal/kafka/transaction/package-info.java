/**
 * The handlers of Kafka's APIs for producer IDs and transactions. They only translate; the rules
 * are in {@code coordinator.transaction}. Start with {@code TransactionRequests}.
 */
package io.tidemark.internal.kafka.transaction;
