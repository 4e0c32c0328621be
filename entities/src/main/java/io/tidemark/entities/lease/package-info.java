/**
 * Session leases, and the decision which nodes may run sharded entities and singletons. The package
 * {@code entities} carries the decisions out. Start at {@link
 * io.tidemark.entities.lease.FailoverCore}.
 */
package io.tidemark.entities.lease;
