/**
 * Makes sure that no failure of an actor, a thread or a background task goes unnoticed, and leaves
 * a node that looks healthy but does no work.
 *
 * <p>Each actor is started with an {@code ActorFailurePolicy}. Failures from which the node cannot
 * recover go to {@code FatalFailureMonitor}, which leads to a shutdown. Work that is being retried
 * is listed in {@code BackgroundFailures}, and appears in the cluster's status.
 */
package io.tidemark.internal.supervision;
