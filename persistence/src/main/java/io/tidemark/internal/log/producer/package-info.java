/**
 * What a log knows about its idempotent producers and their transactions (KIP-98). Every replica
 * derives this state from the log, so a new leader still recognizes retried batches and aborted
 * transactions. Start with {@code ProducerStates}.
 */
package io.tidemark.internal.log.producer;
