package io.tidemark.internal.backup.ownership;

import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.catalog.FencingTokenFolder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.StoreOwnership.FencingToken;

/**
 * Reports an original that was silent during the {@link OriginalClusterCheck}, and has returned. It
 * holds no work: only an operator knows which of the two clusters serves the users.
 */
public final class OriginalClusterMonitor {
  private static final String WORK = "Replacing the original";

  private final BackupPort port;
  private final BackupSettings settings;
  private long lookAt;
  private FencingToken seen;
  private long reportedUntil = Long.MAX_VALUE;

  public OriginalClusterMonitor(BackupPort port, BackupSettings settings) {
    this.port = port;
    this.settings = settings;
  }

  public void step() {
    if (port.nowMs() >= reportedUntil) {
      reportedUntil = Long.MAX_VALUE;
      port.setFailure(WORK, null);
    }
    RestoreOrigin origin = port.image().backups().origin();
    if (port.nowMs() >= lookAt
        && origin.order().exists()
        && !origin.order().rehearsal()
        && !origin.rehearsal()) {
      lookAt = Long.MAX_VALUE;
      // The old store may be gone for good, so a failure is no news.
      port.offload(
          it -> new FencingTokenFolder(it.at(origin.order().url()).store(), origin.parent()).list(),
          found -> looked(found.top(), origin),
          failure -> looked(seen, origin));
    }
  }

  private void looked(FencingToken top, RestoreOrigin origin) {
    if (seen != null && top != null && top.number() > seen.number()) {
      String reason =
          "cluster %s runs again, so both clusters make the same calls and run the same jobs. Stop the wrong one"
              .formatted(origin.parent());
      if (reportedUntil == Long.MAX_VALUE) {
        port.report(true, "The original " + reason);
      }
      port.setFailure(WORK, reason);
      reportedUntil =
          port.nowMs() + 2 * StoreFolderOwnership.MARK_INTERVAL_MS + 5 * settings.leaseMs();
    }
    seen = top;
    lookAt = port.nowMs() + Math.min(settings.intervalMs(), StoreFolderOwnership.MARK_INTERVAL_MS);
  }
}
