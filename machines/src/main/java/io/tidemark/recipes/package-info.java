/**
 * Replicated state machines that are ready to use: {@link io.tidemark.recipes.ReplicatedMap},
 * {@link io.tidemark.recipes.Locks}, and on these {@link io.tidemark.recipes.LeaderElection},
 * {@link io.tidemark.recipes.ScheduledJob} and {@link akka.coordination.lease.javadsl.Lease}.
 */
@NullMarked
package io.tidemark.recipes;

import org.jspecify.annotations.NullMarked;
