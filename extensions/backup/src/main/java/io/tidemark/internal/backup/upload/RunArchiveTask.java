package io.tidemark.internal.backup.upload;

import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.replication.ReplicaEffect;

/**
 * Uploads records to the object store, or lists its objects, on a thread that may block. {@link
 * ArchiveTaskCompleted} has the result.
 */
public record RunArchiveTask(ArchiveTask task) implements ReplicaEffect.UploadTask {}
