/**
 * Embeds a Tidemark node in an application's actor system.
 *
 * <p>Start with {@link Tidemark}, which starts the node, reports its readiness and failures, and
 * provides its client. An application that only uses a cluster running elsewhere needs no node, and
 * calls {@link io.tidemark.client.TidemarkClient#connect} instead.
 *
 * <p>{@link PartitionSharding} runs your actors on the leaders of a topic's partitions.
 */
@NullMarked
package io.tidemark.cluster;

import org.jspecify.annotations.NullMarked;
