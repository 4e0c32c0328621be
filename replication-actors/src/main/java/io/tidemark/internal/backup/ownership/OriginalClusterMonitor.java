package io.tidemark.internal.backup.ownership;

import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.catalog.FencingTokenFolder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.StoreOwnership.FencingToken;

/**
 * Warns operators if, after a restore, the cluster that wrote the backup comes back to life. It may
 * have been merely unreachable during the {@link OriginalClusterCheck}, and both clusters would now
 * make the same external calls and run the same jobs.
 *
 * <p>The restored cluster's controller detects this by watching the original's folder in the object
 * store for new fencing tokens. It pauses nothing, because only an operator knows which cluster
 * serves the users.
 */
public final class OriginalClusterMonitor {
  private static final String FAILURE_LABEL = "Replacing the original";

  private final BackupPort port;
  private final BackupSettings settings;
  private long lookAt;
  private FencingToken lastToken;
  private long reportedUntil = Long.MAX_VALUE;

  public OriginalClusterMonitor(BackupPort port, BackupSettings settings) {
    this.port = port;
    this.settings = settings;
  }

  public void step() {
    if (port.nowMs() >= reportedUntil) {
      reportedUntil = Long.MAX_VALUE;
      port.setFailure(FAILURE_LABEL, null);
    }
    RestoreOrigin origin = port.image().backups().origin();
    if (port.nowMs() >= lookAt
        && origin.order().exists()
        && !origin.order().rehearsal()
        && !origin.rehearsal()) {
      lookAt = Long.MAX_VALUE;
      // The old store may be gone for good, so a failure is no news.
      port.offload(
          catalogs ->
              new FencingTokenFolder(catalogs.at(origin.order().url()).store(), origin.parent())
                  .list(),
          found -> looked(found.top(), origin),
          failure -> looked(lastToken, origin));
    }
  }

  private void looked(FencingToken top, RestoreOrigin origin) {
    if (lastToken != null && top != null && top.number() > lastToken.number()) {
      String reason =
          "cluster %s runs again, so both clusters make the same calls and run the same jobs. Stop the wrong one"
              .formatted(origin.parent());
      if (reportedUntil == Long.MAX_VALUE) {
        port.report(true, "The original " + reason);
      }
      port.setFailure(FAILURE_LABEL, reason);
      reportedUntil =
          port.nowMs() + 2 * StoreFolderOwnership.MARK_INTERVAL_MS + 5 * settings.leaseMs();
    }
    lastToken = top;
    lookAt = port.nowMs() + Math.min(settings.intervalMs(), StoreFolderOwnership.MARK_INTERVAL_MS);
  }
}
