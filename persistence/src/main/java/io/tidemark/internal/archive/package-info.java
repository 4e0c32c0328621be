/**
 * Copies the logs of partitions to an object store, for backups and tiered storage, and reads them
 * back. This package uploads, merges and reads the objects, {@code format} defines their names and
 * contents, and {@code store} accesses the store. Requests to a store block, so the replica decides
 * when they run. Start with {@code ArchiveTask} and {@code RemoteLogReader}.
 */
package io.tidemark.internal.archive;
