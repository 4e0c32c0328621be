/**
 * The transaction coordinator, which runs Kafka's two-phase commit for transactional producers. It
 * stores the decision to commit or abort in an internal topic, and then has a marker written to
 * each partition of the transaction. The package {@code partition} implements the partitions' side
 * of this protocol. Start with {@code TransactionCoordinator}. The protocol is specified in {@code
 * docs/internals/modules.md}.
 */
package io.tidemark.internal.coordinator.transaction;
