/**
 * Copies the events, snapshots and durable states of an application from one Akka Persistence
 * journal to another, and verifies that both are equal. Start at {@code JournalMigration}; {@code
 * MigrationCommand} is its command line.
 */
@NullMarked
package io.tidemark.migration;

import org.jspecify.annotations.NullMarked;
