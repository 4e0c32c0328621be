/**
 * Session leases, and the decision which nodes may run sharded entities and singletons. These
 * classes are pure; the package {@code failover} carries out their decisions. Start at {@code
 * FailoverCore}.
 */
package io.tidemark.entities.internal.lease;
