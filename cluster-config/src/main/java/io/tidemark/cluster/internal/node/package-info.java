/**
 * Starts and stops a node. {@code Node}, the class to read first, creates the broker and the member
 * of the controller quorum, and connects them to Akka Cluster, the disk and the client ports.
 */
package io.tidemark.cluster.internal.node;
