/**
 * Connects the backup logic to the running node, and performs its I/O. Start with {@code
 * BackupService}, which the node creates.
 *
 * <p>On every node, {@code ObjectStoreConnector} opens the object store, and {@code
 * StoreReplicaBackups} executes each replica's uploads and downloads. On the active controller,
 * {@code BackupActor} gives the backup logic timers, messaging and threads for blocking work, and
 * {@code BackupStores} opens the stores that requests name.
 */
package io.tidemark.internal.backup.actor;
