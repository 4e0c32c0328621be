package io.tidemark.internal.backup.upload;

import io.tidemark.internal.backup.archive.ArchiveProgress;
import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.partition.model.ReplicaInput;
import org.jspecify.annotations.Nullable;

/**
 * The result of {@link RunArchiveTask}.
 *
 * @param progress null if the task failed
 * @param failure why it failed; otherwise null
 */
public record ArchiveTaskCompleted(
    ArchiveTask task, @Nullable ArchiveProgress progress, @Nullable String failure)
    implements ReplicaInput.UploadResult {}
