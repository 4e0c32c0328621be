/**
 * The transaction coordinator: a pure state machine for the coordinator runtime. docs/protocol.md
 * has its rules.
 */
package io.tidemark.coordinator.transaction;
