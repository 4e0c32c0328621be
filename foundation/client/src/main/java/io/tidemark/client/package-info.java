/**
 * Writes, reads and administers topics, with an API that follows Kafka's clients and Alpakka Kafka.
 *
 * <p>Start with {@link TidemarkClient}, from which the settings of a {@link Producer} or a {@link
 * Consumer} are created. {@link Transactional} combines the two for exactly-once processing, {@link
 * Table} keeps a topic's latest values in memory, and {@link TidemarkAdmin} manages the cluster.
 *
 * <p>Asynchronous methods report failures through the returned stage, where the exception may be
 * wrapped in a {@code CompletionException}. Values are never null unless they are marked {@code
 * Nullable}. Interfaces that describe results, such as {@link TopicDescription}, may gain methods
 * in any release and are not meant to be implemented by applications.
 */
@NullMarked
package io.tidemark.client;

import org.jspecify.annotations.NullMarked;
