/**
 * Stores snapshots as files. The plugin for Akka Persistence that uses them is in {@code journal}.
 * Start with {@code SnapshotFiles}.
 */
package io.tidemark.journal.snapshot;
