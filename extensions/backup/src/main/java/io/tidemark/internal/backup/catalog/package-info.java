/**
 * Reads and writes backups in an object store, such as an S3 bucket or a shared directory. Each
 * cluster has a folder there, to which partition leaders upload their records. A backup is a {@code
 * BackupManifest} that refers to those records: it has the metadata and the committed end offsets
 * of all partitions at one instant. Some names and paths call a manifest a "cut".
 *
 * <p>Start with {@code BackupCatalog}, which lists, reads and writes manifests. {@code
 * BackupLogReader} reads a partition for a restore, and {@code FencedObjectStore} keeps a cloned
 * cluster from writing to the original's folder. These classes block on the store, so they must not
 * run on an actor's thread.
 */
package io.tidemark.internal.backup.catalog;
