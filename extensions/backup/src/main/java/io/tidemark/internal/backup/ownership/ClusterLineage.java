package io.tidemark.internal.backup.ownership;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.catalog.BackupCatalog;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Works out which cluster's backups to restore when an object store contains those of several
 * clusters. Every restore creates a cluster with a new ID, so after cluster B was restored from A,
 * the next restore should normally use B's backups.
 *
 * <p>A restored cluster records which clusters it replaces, together with their last backups. If a
 * replaced cluster takes another backup afterwards, both have been running, and an operator must
 * choose. An operator must also choose if the earlier restore was never confirmed with {@code
 * tidemark restore --finish}. This class also rejects {@code tidemark.restore} settings that are
 * left over from an earlier restore and would discard the data written since then.
 */
public record ClusterLineage(List<Member> members) {
  /**
   * A cluster that has backups in the store, with its last backup and the restore that created it,
   * if any.
   */
  public record Member(Backup lastBackup, RestoreOrigin origin) {
    public UUID id() {
      return lastBackup.clusterId();
    }

    /**
     * Returns the ID of the first cluster in this cluster's chain of restores, which is its own ID
     * if it was not restored.
     */
    UUID rootClusterId() {
      return origin.root().equals(RestoreOrder.NO_CLUSTER) ? id() : origin.root();
    }

    /**
     * Returns whether this cluster carried on the other's work after the other's last backup and
     * before the given time, either as the same cluster or as a restored successor.
     */
    boolean continues(Member other, long timeMs) {
      if (id().equals(other.id())) {
        return lastBackup.id() > other.lastBackup.id() && timeMs > other.lastBackup.timeMs();
      }
      return origin.exists()
          && rootClusterId().equals(other.rootClusterId())
          && other.lastBackup.timeMs() <= origin.sinceMs()
          && origin.sinceMs() <= timeMs;
    }

    @Override
    public String toString() {
      return id()
          + (origin.paused() ? " (restore not finished)" : "")
          + " until "
          + lastBackup.time();
    }
  }

  /**
   * Reads the last backup of each cluster. Clusters that never had topics and deliberate restore
   * drills are ignored. Any other cluster counts even if its restore was never finished, because it
   * may have accepted writes from users. This method blocks.
   *
   * @param skipsUnreadable whether to ignore clusters whose manifests are corrupt or missing. That
   *     is safe only if the cluster to restore has already been chosen
   */
  public static ClusterLineage readFrom(BackupCatalog catalog, boolean skipsUnreadable) {
    Map<UUID, TreeMap<Long, Backup>> clusters = new LinkedHashMap<>();
    for (Backup backup : catalog.list()) {
      clusters.computeIfAbsent(backup.clusterId(), id -> new TreeMap<>()).put(backup.id(), backup);
    }
    List<Member> members = new ArrayList<>();
    for (TreeMap<Long, Backup> backups : clusters.values()) {
      Backup lastBackup = backups.lastEntry().getValue();
      try {
        // Fall back to an earlier manifest if the last is corrupt. An earlier one must not exclude
        // the cluster, though, because the cluster may have received data afterwards.
        MetadataImage image =
            backups.descendingMap().values().stream()
                .map(catalog::readIfIntact)
                .filter(Objects::nonNull)
                .findFirst()
                .filter(it -> it.backup().equals(lastBackup) || isRestoreCandidate(it.metadata()))
                .orElseGet(() -> catalog.read(lastBackup))
                .metadata();
        if (isRestoreCandidate(image)) {
          members.add(new Member(lastBackup, image.backups().origin()));
        }
      } catch (RuntimeException e) {
        boolean isStoreFailing = e instanceof ObjectStoreException it && !it.isMissingOrDamaged();
        if (!skipsUnreadable || isStoreFailing) {
          throw e;
        }
      }
    }
    return new ClusterLineage(List.copyOf(members));
  }

  /**
   * Returns whether a cluster may have user data: it has had topics, is not waiting for its own
   * restore, and is not an unfinished restore drill.
   */
  private static boolean isRestoreCandidate(MetadataImage image) {
    boolean hasHadTopics = !image.topicsById().isEmpty() || !image.deletedTopics().isEmpty();
    RestoreOrigin origin = image.backups().origin();
    return hasHadTopics
        && !image.backups().isClosedForRestore()
        && !(origin.paused() && origin.order().drill());
  }

  /**
   * Returns the ancestry to record for a cluster that restores this manifest now: its parent, and
   * the last backups of the clusters that it replaces.
   */
  public RestoreOrigin originOf(BackupManifest manifest, long nowMs) {
    Member parent = new Member(manifest.backup(), manifest.metadata().backups().origin());
    List<Backup> relatives =
        members.stream()
            .filter(it -> it.rootClusterId().equals(parent.rootClusterId()))
            .map(Member::lastBackup)
            .toList();
    return new RestoreOrigin(
        parent.rootClusterId(), parent.id(), nowMs, relatives, RestoreOrder.NONE, false);
  }

  /**
   * Returns the ID of the cluster whose backups should be restored.
   *
   * @param order the nodes' {@code tidemark.restore} settings
   * @param ownStore the clusters in the store to which the new cluster backs up
   * @throws IllegalArgumentException if there is no backup, several clusters could be meant, or the
   *     settings would discard later data
   */
  public UUID chooseCluster(RestoreOrder order, ClusterLineage ownStore) {
    Member head = order.hasClusterId() ? successorOf(order) : onlyHead(order);
    UUID chosen = head == null ? order.clusterId() : clusterRunningAt(order.timeMs(), head);
    for (Member latest : Stream.concat(heads().stream(), ownStore.heads().stream()).toList()) {
      if (!order.drill()
          && order.selectsSameBackupAs(latest.origin().order())
          && !latest.id().equals(chosen)) {
        throw new IllegalArgumentException(
            "these settings were used before, and would now lose the work of cluster %s. To keep it, set tidemark.restore.from to its store, without a time. To drop it, run 'tidemark restore' with --cluster %s"
                .formatted(latest, chosen));
      }
      if (!order.drill()
          && members.stream()
              .anyMatch(old -> old.id().equals(chosen) && latest.continues(old, order.timeMs()))) {
        throw new IllegalArgumentException(
            "these settings would lose the later work of cluster %s. To keep it, %s. To drop it, run 'tidemark restore' with --cluster %s"
                .formatted(
                    latest,
                    members.contains(latest)
                        ? "name it in tidemark.restore.cluster"
                        : "set tidemark.restore.from to tidemark.backup.url",
                    chosen));
      }
    }
    return chosen;
  }

  /** Returns the clusters that no other cluster has replaced. */
  private List<Member> heads() {
    return members.stream()
        .filter(
            member ->
                members.stream()
                    .noneMatch(
                        other ->
                            !other.origin().paused()
                                && other.origin().replaced().contains(member.lastBackup())))
        .toList();
  }

  /**
   * Returns the only cluster that has not been replaced, and throws if there are none or several. A
   * restore drill prefers clusters without an unfinished restore.
   */
  private Member onlyHead(RestoreOrder order) {
    List<Member> finished = heads().stream().filter(it -> !it.origin().paused()).toList();
    List<Member> heads = order.drill() && !finished.isEmpty() ? finished : heads();
    if (heads.size() == 1) {
      return heads.get(0);
    }
    if (heads.isEmpty()) {
      throw new IllegalArgumentException(
          "%s has no backup. Check the URL and the mount. For an empty cluster, restart the nodes without tidemark.restore.from"
              .formatted(order.url()));
    }
    throw new IllegalArgumentException(
        "%s has backups of several clusters; choose one with tidemark.restore.cluster: %s"
            .formatted(order.url(), heads));
  }

  /**
   * Returns the cluster that has replaced the named cluster through a finished restore with the
   * same settings, or null.
   */
  private @Nullable Member successorOf(RestoreOrder order) {
    List<Member> heads = heads();
    if (heads.stream().anyMatch(it -> it.id().equals(order.clusterId()))) {
      return null;
    }
    return heads.stream()
        .filter(it -> !it.origin().paused() && order.selectsSameBackupAs(it.origin().order()))
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns the ID of the given cluster, or of the ancestor that was running in its place at the
   * given time.
   */
  private UUID clusterRunningAt(long timeMs, Member head) {
    Map<UUID, RestoreOrigin> origins = new LinkedHashMap<>();
    members.forEach(member -> origins.put(member.id(), member.origin()));
    UUID cluster = head.id();
    // Bound the loop, because corrupt or forged manifests could make the ancestors form a cycle.
    for (int steps = 0; steps <= members.size(); steps++) {
      RestoreOrigin origin = origins.getOrDefault(cluster, RestoreOrigin.NONE);
      if (!origin.exists() || timeMs >= origin.sinceMs()) {
        return cluster;
      }
      cluster = origin.parent();
    }
    throw new IllegalArgumentException(
        "the backups of cluster %s are damaged, because they name the cluster as its own ancestor. Choose an intact cluster with tidemark.restore.cluster"
            .formatted(cluster));
  }
}
