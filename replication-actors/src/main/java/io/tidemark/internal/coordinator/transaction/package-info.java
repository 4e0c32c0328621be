/**
 * The transaction coordinator: a pure state machine for the coordinator runtime. A partition's own
 * part of a transaction is in {@code replica}. Start with {@code TransactionCoordinator};
 * docs/internals/protocol.md has its rules.
 */
package io.tidemark.internal.coordinator.transaction;
