/**
 * Connects the backup logic to the running node. {@code BackupActor} gives it timers, messaging and
 * threads for blocking work, and {@code BackupStores} opens the object stores.
 */
package io.tidemark.internal.backup.actor;
