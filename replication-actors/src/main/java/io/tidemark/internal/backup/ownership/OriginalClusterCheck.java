package io.tidemark.internal.backup.ownership;

import io.tidemark.internal.archive.store.ObjectStore;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.backup.context.BackupSettings;
import io.tidemark.internal.catalog.FencingTokenFolder;
import io.tidemark.internal.protocol.metadata.StoreOwnership.FencingToken;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Checks, before a cluster restores itself at startup, whether the cluster that wrote the backup is
 * still running. If both were active, they would make the same external calls and run the same
 * jobs, so the restore then becomes a drill in which that work is paused.
 *
 * <p>The clusters communicate only through the object store. This check repeatedly writes a claim
 * object into the original's folder, which a running original answers by writing a new fencing
 * token ({@link StoreFolderOwnership}).
 */
public final class OriginalClusterCheck {
  /**
   * How many claims, one per lease period, must go unanswered. A running owner checks every two
   * periods, and the rest allows for an election or a slow store.
   */
  private static final int CLAIMS = 10;

  private record Observation(Map<UUID, FencingToken> marks, boolean hasClaimed) {}

  private final BackupPort port;
  private final String url;
  private final List<UUID> clusters;

  /**
   * The deadline if the store is read-only for this cluster. Without claims, only the owner's
   * periodic fencing token shows that it runs.
   */
  private final long endsAt;

  private Map<UUID, FencingToken> initialTokens;
  private int claims;
  private boolean runs;
  private boolean hasEnded;

  public OriginalClusterCheck(
      BackupPort port, BackupSettings settings, String url, List<UUID> clusters) {
    this.port = port;
    this.url = url;
    this.clusters = clusters;
    this.endsAt =
        port.nowMs() + StoreFolderOwnership.MARK_INTERVAL_MS + CLAIMS * settings.leaseMs();
  }

  public boolean hasEnded() {
    return hasEnded;
  }

  public boolean runs() {
    return runs;
  }

  /** Call it once in each lease, until it has ended. */
  public void step(Runnable done, Consumer<RuntimeException> failed) {
    port.offload(
        it -> look(it.at(url).store()),
        look -> {
          initialTokens = initialTokens == null ? look.marks() : initialTokens;
          claims += look.hasClaimed() ? 1 : 0;
          runs = !initialTokens.equals(look.marks());
          hasEnded = runs || initialTokens.isEmpty() || claims >= CLAIMS || port.nowMs() >= endsAt;
          if (runs) {
            port.report(
                true,
                "The original cluster still writes to the store, so this restore is a rehearsal. It lacks the original's later records. To replace the original, back it up, stop it, and restore again");
          }
          done.run();
        },
        failed);
  }

  private Observation look(ObjectStore store) {
    Map<UUID, FencingToken> marks = new HashMap<>();
    clusters.forEach(
        id -> marks.computeIfAbsent(id, it -> new FencingTokenFolder(store, it).list().top()));
    try {
      clusters.stream()
          .filter(marks::containsKey)
          .forEach(it -> new FencingTokenFolder(store, it).claim());
      return new Observation(marks, true);
    } catch (ObjectStoreException readOnly) {
      return new Observation(marks, false);
    }
  }
}
