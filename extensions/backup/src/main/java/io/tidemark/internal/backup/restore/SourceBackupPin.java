package io.tidemark.internal.backup.restore;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.tidemark.internal.backup.catalog.BackupExpiryConstraints;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.protocol.metadata.RestoreState;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the backup that this cluster is restoring from being deleted by the cluster that wrote it,
 * which may still be running and expiring old backups. It writes a marker object (a pin) into that
 * cluster's folder in the object store, renews it periodically, and removes it after the restore.
 * If the store is read-only, the restore continues without this protection.
 */
final class SourceBackupPin {
  private static final long RENEWAL_MS = MINUTES.toMillis(10);

  private final BackupPort port;
  private final BackupSettings settings;

  /** The restore whose backup may currently be pinned in the store, or null. */
  private @Nullable RestoreState pinned;

  private boolean busy;
  private boolean hasWarned;
  private long nextRenewalMs;

  SourceBackupPin(BackupPort port, BackupSettings settings) {
    this.port = port;
    this.settings = settings;
    RestoreState restore = port.image().backups().restore();
    this.pinned =
        restore.phase() != RestoreState.Phase.NONE && isFromOtherCluster(restore) ? restore : null;
  }

  private boolean isFromOtherCluster(RestoreState restore) {
    return !restore.backup().clusterId().equals(port.image().clusterId());
  }

  boolean isIdle() {
    return pinned == null;
  }

  /**
   * Pins the backup before its restore begins.
   *
   * @param onExpired gets the failure if the backup has expired meanwhile
   */
  void acquire(RestoreState restore, Runnable next, Consumer<RuntimeException> onExpired) {
    if (isFromOtherCluster(restore)) {
      pin(
          restore,
          () ->
              port.offload(
                  catalogs -> catalogs.catalogAt(restore.url()).read(restore.backup()),
                  manifest -> next.run(),
                  onExpired));
    } else {
      next.run();
    }
  }

  /**
   * Renews the pin when due, or removes it if it is no longer needed. Returns false while such a
   * change is in progress, during which the restore must wait.
   */
  boolean step(boolean isNeeded) {
    if (!busy && pinned != null && !isNeeded) {
      // Ignore a failure, because the source cluster deletes an abandoned pin after a day.
      updatePin(pinned, BackupExpiryConstraints::unpin, failure -> pinned = null);
    } else if (!busy && pinned != null && port.nowMs() >= nextRenewalMs) {
      pin(pinned, () -> {});
    }
    return !busy;
  }

  /**
   * Writes or renews the pin. A failure is only logged, because a restore must also work with
   * read-only access to the store.
   */
  private void pin(RestoreState restore, Runnable next) {
    pinned = restore;
    updatePin(
        restore,
        (constraints, ownClusterId) -> constraints.pin(ownClusterId, restore.backup()),
        failure -> {
          nextRenewalMs = port.nowMs() + (failure == null ? RENEWAL_MS : 10 * settings.timeoutMs());
          if (failure != null && !hasWarned) {
            hasWarned = true;
            port.logWarning(
                "The restore goes on, but cannot keep its backup from expiring: "
                    + failure.getMessage());
          }
          next.run();
        });
  }

  /**
   * Writes or removes the pin in the background, and then calls {@code onComplete} with the
   * failure, or with null on success.
   */
  private void updatePin(
      RestoreState restore,
      BiConsumer<BackupExpiryConstraints, UUID> change,
      Consumer<@Nullable RuntimeException> onComplete) {
    UUID ownClusterId = port.image().requireClusterId();
    Consumer<@Nullable RuntimeException> next =
        failure -> {
          busy = false;
          onComplete.accept(failure);
        };
    busy = true;
    port.offload(
        catalogs -> {
          change.accept(
              new BackupExpiryConstraints(
                  catalogs.catalogAt(restore.url()), restore.backup().clusterId()),
              ownClusterId);
          return ownClusterId;
        },
        done -> next.accept(null),
        next);
  }
}
