/**
 * Session leases, and the decision which nodes may run sharded entities and singletons. The module
 * {@code entities} carries the decisions out. Start at {@link io.tidemark.lease.FailoverCore}.
 */
package io.tidemark.lease;
