/**
 * The pure cores of idempotent and transactional producers: partitioning, batches, sequence numbers
 * and retries. They use no actors, clocks or I/O, so the simulator can run them. Start with {@code
 * ProducerCore}, then {@code TransactionCore}.
 */
package io.tidemark.client.internal.core.producer;
