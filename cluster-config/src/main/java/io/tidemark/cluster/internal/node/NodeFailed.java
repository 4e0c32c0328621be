package io.tidemark.cluster.internal.node;

import akka.actor.CoordinatedShutdown;

/**
 * The reason of a shutdown after a node has failed, or could not start. {@code reference.conf}
 * gives it the exit code 1, so that a supervisor does not see a success.
 */
public record NodeFailed() implements CoordinatedShutdown.Reason {}
