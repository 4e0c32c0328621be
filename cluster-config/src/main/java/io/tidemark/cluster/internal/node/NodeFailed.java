package io.tidemark.cluster.internal.node;

import akka.actor.CoordinatedShutdown;

/**
 * The reason given to Akka's {@code CoordinatedShutdown} when a node has failed or could not start.
 * If Akka is configured to exit the JVM, {@code tidemark-node.conf} maps this reason to the exit
 * code 1, so that a process supervisor such as systemd does not mistake the exit for a normal stop.
 */
public record NodeFailed() implements CoordinatedShutdown.Reason {}
