package io.tidemark.internal.protocol.metadata;

import io.tidemark.internal.protocol.MayBeNull;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Describes an operation that an operator asks the controller to perform on backups: take, list,
 * verify or restore them, or cancel a restore. These can outlast a request timeout, so the client
 * polls by sending the same task again until it is done.
 *
 * @param url the URL of the object store, or empty for the store that the cluster is configured
 *     with
 * @param clusterId the cluster whose backup to restore; may be null if the store's content makes
 *     that unambiguous
 * @param timeMs restores the last backup at or before this time, in ms since the epoch
 * @param topic the only topic to restore; empty for the whole cluster
 * @param newName the name under which that single topic is restored
 */
public record BackupTask(
    Kind kind,
    String url,
    @MayBeNull @Nullable UUID clusterId,
    long timeMs,
    String topic,
    String newName) {

  private static final int MAX_TEXT_LENGTH = 2_000;

  public enum Kind {
    TAKE,
    LIST,
    VERIFY,
    RESTORE,
    CANCEL_RESTORE
  }

  public BackupTask {
    Objects.requireNonNull(kind, "kind");
    if (url.length() + topic.length() + newName.length() > MAX_TEXT_LENGTH) {
      throw new IllegalArgumentException(
          "the URL and the names of topics have more than %s characters"
              .formatted(MAX_TEXT_LENGTH));
    }
  }

  /** Creates a task that selects no particular cluster, time or topic. */
  public BackupTask(Kind kind, String url) {
    this(
        kind,
        url,
        /* clusterId= */ null,
        /* timeMs= */ Long.MAX_VALUE,
        /* topic= */ "",
        /* newName= */ "");
  }
}
