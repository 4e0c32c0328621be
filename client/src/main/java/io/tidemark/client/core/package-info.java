/**
 * The pure cores of producers, readers, group members and transactions. They are not API, and their
 * actors are in {@code client}. Start with {@code ProducerCore} or {@code ReaderCore}.
 */
package io.tidemark.client.core;
