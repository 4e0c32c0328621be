package io.tidemark.internal.partition;

import org.jspecify.annotations.Nullable;

/**
 * Monitoring data about a replica's use of the object store (such as S3) that holds backups .
 *
 * @param failure why the replica cannot upload its records; null if there is no problem
 */
public record ArchiveStatus(@Nullable String failure) {
  public static final ArchiveStatus NONE = new ArchiveStatus(null);
}
