/**
 * Copies the logs of partitions to an object store such as S3, for backups, and reads them back for
 * restores.
 *
 * <p>A partition's leader uploads committed record batches as immutable objects ({@code
 * ArchiveTask}, {@code ObjectUpload}). There is no separate catalogue: each name contains the
 * object's offsets and leader epoch, so a listing shows which objects belong to a log ({@code
 * ArchiveListing}). For a compacted log, the leader also uploads a <em>base</em> from time to time,
 * which is a full copy of the compacted records that supersedes the older objects.
 *
 * <p>The controller merges small objects ({@code ObjectMergePass}). The package {@code format}
 * defines the objects' names and contents, and {@code store} accesses the store. Start with {@code
 * ArchiveTask}.
 */
package io.tidemark.internal.backup.archive;
