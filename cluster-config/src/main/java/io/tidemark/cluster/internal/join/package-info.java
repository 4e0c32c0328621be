/**
 * Keeps a node in the one Akka cluster that the controller quorum recognizes, so that singletons
 * and sharded entities do not run in two clusters, and keeps nodes of different Tidemark clusters
 * apart. Start at {@code ClusterJoinCore}. The controller's side is {@code ClusterRecognition}.
 */
package io.tidemark.cluster.internal.join;
