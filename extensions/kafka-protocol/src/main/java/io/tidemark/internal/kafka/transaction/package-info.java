/**
 * The handlers of Kafka's APIs for producer IDs and transactions. They translate requests and
 * responses, and leave the state of transactions to the transaction coordinator in {@code
 * coordinator.transaction}. Start with {@code TransactionRequests}.
 */
package io.tidemark.internal.kafka.transaction;
