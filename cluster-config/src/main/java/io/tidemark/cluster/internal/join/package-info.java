/**
 * Decides which Akka cluster a node joins, and keeps nodes of different Tidemark clusters apart. A
 * node joins the Akka cluster of the controller quorum's leader, so that a restart does not form a
 * second cluster. Start at {@code ClusterJoinCore}.
 */
package io.tidemark.cluster.internal.join;
