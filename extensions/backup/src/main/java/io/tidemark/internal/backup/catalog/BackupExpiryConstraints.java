package io.tidemark.internal.backup.catalog;

import static java.util.concurrent.TimeUnit.DAYS;

import io.tidemark.common.Backup;
import io.tidemark.internal.protocol.metadata.StoreOwnership;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads and writes the marker objects in the backup store that limit which old backups a cluster's
 * controller may delete.
 *
 * <p>Another cluster that is restoring a backup writes a marker called a pin, so that the backup
 * does not expire halfway through. And each node stores its configured backup retention period, of
 * which the longest applies, so that a mistyped setting on one node deletes nothing.
 */
public record BackupExpiryConstraints(BackupCatalog catalog, UUID cluster) {
  private static final Pattern PIN = Pattern.compile(".*_(\\d{1,18})_(\\d{1,18})");

  /** A pin that has not been renewed for this long is considered abandoned, and is deleted. */
  private static final long PIN_EXPIRY_MS = DAYS.toMillis(1);

  private List<String> list(String folder) {
    return catalog.store().list(cluster + folder, "", Integer.MAX_VALUE);
  }

  /**
   * Keeps a backup and all later ones for another cluster's restore. The pin's name contains the
   * running time of the cluster that owns the backup, so the owner can tell the pin's age without
   * comparing wall clocks.
   */
  public void pin(UUID restoringCluster, Backup backup) {
    StoreOwnership.FencingToken latestToken =
        new FencingTokenFolder(catalog.store(), cluster).list().highestToken();
    String name =
        cluster
            + "/readers/"
            + restoringCluster
            + "_"
            + backup.id()
            + "_"
            + (latestToken == null ? backup.id() : latestToken.number());
    catalog.store().put(name, List.of());
    pinsOf(restoringCluster).filter(it -> !it.equals(name)).forEach(catalog.store()::delete);
  }

  public void unpin(UUID restoringCluster) {
    pinsOf(restoringCluster).forEach(catalog.store()::delete);
  }

  private Stream<String> pinsOf(UUID restoringCluster) {
    return list("/readers/").stream().filter(it -> it.contains(restoringCluster + "_"));
  }

  /**
   * Returns the lowest pinned backup ID, or {@link Long#MAX_VALUE} if there is none. Also deletes
   * abandoned pins.
   */
  public long lowestPinnedBackupId(Backup newest) {
    long lowest = Long.MAX_VALUE;
    for (String name : list("/readers/")) {
      Matcher pin = PIN.matcher(name);
      if (pin.matches() && newest.id() - Long.parseLong(pin.group(2)) <= PIN_EXPIRY_MS) {
        lowest = Math.min(lowest, Long.parseLong(pin.group(1)));
      } else {
        catalog.store().delete(name);
      }
    }
    return lowest;
  }

  /** Stores the backup retention period that is configured on one node. */
  public void setRetention(int node, long retentionMs) {
    catalog
        .store()
        .put(
            cluster + "/retention/" + node,
            List.of(ByteBuffer.allocate(Long.BYTES).putLong(0, retentionMs)));
  }

  /**
   * Returns the longest backup retention period among this node and the given nodes, so that one
   * mistyped setting deletes nothing.
   */
  public long maxRetentionMs(Collection<Integer> nodes, long localRetentionMs) {
    return nodes.stream()
        .map(it -> cluster + "/retention/" + it)
        .filter(list("/retention/")::contains)
        .map(it -> catalog.store().get(it, 0, Long.BYTES))
        .filter(it -> it.remaining() == Long.BYTES)
        .mapToLong(ByteBuffer::getLong)
        .reduce(localRetentionMs, Math::max);
  }
}
