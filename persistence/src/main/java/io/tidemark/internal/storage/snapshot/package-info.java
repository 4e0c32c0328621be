/**
 * Stores each snapshot in a file of its own. The plugin for Akka Persistence that uses these files
 * is in {@code storage.plugin}. Start with {@code SnapshotFiles}.
 */
package io.tidemark.internal.storage.snapshot;
