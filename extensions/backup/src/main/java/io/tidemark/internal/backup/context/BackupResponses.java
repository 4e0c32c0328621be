package io.tidemark.internal.backup.context;

import io.tidemark.common.Backup;
import io.tidemark.common.BackupProgress;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.controller.ControllerResponse.BackupTaskState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates the controller's responses to a client that polls a long-running backup task, such as
 * taking, listing or restoring backups. A response reports progress, the result or a failure.
 */
public final class BackupResponses {

  private static final int MAX_TEXT_LENGTH = 1_000;

  private BackupResponses() {}

  public static ControllerResponse running(BackupProgress progress) {
    return new BackupTaskState(
        ErrorCode.NONE,
        /* done= */ false,
        progress,
        List.of(),
        /* check= */ null,
        /* warning= */ false);
  }

  /**
   * Returns the final response of a task, with the backups that it concerned and its total units of
   * progress.
   */
  public static ControllerResponse done(List<Backup> backups, long total) {
    return new BackupTaskState(
        ErrorCode.NONE,
        /* done= */ true,
        new BackupProgress("done", total, total),
        backups,
        /* check= */ null,
        /* warning= */ false);
  }

  /**
   * Returns the final response for a backup or restore. Its progress text names partitions whose
   * data comes from an earlier backup.
   */
  public static ControllerResponse done(BackupManifest manifest, long total) {
    String step =
        manifest.older().isEmpty()
            ? "done"
            : truncate("done, but " + manifest.describeOlderPartitions());
    return new BackupTaskState(
        ErrorCode.NONE,
        /* done= */ true,
        new BackupProgress(step, total, total),
        List.of(manifest.backup()),
        /* check= */ null,
        !manifest.older().isEmpty());
  }

  public static ControllerResponse failed(RuntimeException failure) {
    return new ControllerResponse.Failed(
        failure instanceof IllegalArgumentException
            ? ErrorCode.INVALID_REQUEST
            : ErrorCode.KAFKA_STORAGE_ERROR,
        truncate(failure.getMessage()));
  }

  /**
   * Truncates a text, such as an object store's error message, to a bounded length. The text may be
   * null.
   */
  public static String truncate(@Nullable String text) {
    String whole = String.valueOf(text);
    return whole.substring(0, Math.min(whole.length(), MAX_TEXT_LENGTH));
  }
}
