/**
 * The parts of a node, and {@link io.tidemark.cluster.internal.Node}, which connects them. They
 * bind the broker and the quorum to Akka Cluster, to the disk and to the ports. This package is not
 * API: only Tidemark's own modules use it.
 */
package io.tidemark.cluster.internal;
