package io.tidemark.internal.backup.ownership;

import io.tidemark.common.Backup;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.catalog.BackupCatalog;
import io.tidemark.internal.catalog.BackupManifest;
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

/**
 * The clusters in a store, and which one continues which. A restored cluster replaces its
 * relatives, unless they take another backup afterwards: then two clusters run, and only an
 * operator knows the right one.
 */
public record ClusterLineage(List<Member> members) {
  public record Member(Backup last, RestoreOrigin origin) {
    public UUID id() {
      return last.clusterId();
    }

    UUID root() {
      return origin.root().equals(RestoreOrder.NO_CLUSTER) ? id() : origin.root();
    }

    boolean isRehearsalBefore(Member other) {
      return origin.rehearsal()
          && !other.origin.rehearsal()
          && root().equals(other.root())
          && last.timeMs() < other.last.timeMs();
    }

    /** Whether it went on after the other's last backup, and before this time. */
    boolean continues(Member other, long timeMs) {
      return id().equals(other.id())
          ? last.id() > other.last.id() && timeMs > other.last.timeMs()
          : origin.exists()
              && root().equals(other.root())
              && other.last.timeMs() <= origin.sinceMs()
              && origin.sinceMs() <= timeMs;
    }

    @Override
    public String toString() {
      return id() + (origin.rehearsal() ? " (a rehearsal)" : "") + " until " + last.time();
    }
  }

  /**
   * Reads the last backup of each cluster. Clusters without topics and planned rehearsals do not
   * count. Another rehearsal may have served the users, if it has outlived its relatives. Blocks.
   *
   * @param skipsUnreadable only if the cluster is already chosen
   */
  public static ClusterLineage in(BackupCatalog catalog, boolean skipsUnreadable) {
    Map<UUID, TreeMap<Long, Backup>> clusters = new LinkedHashMap<>();
    for (Backup it : catalog.list()) {
      clusters.computeIfAbsent(it.clusterId(), id -> new TreeMap<>()).put(it.id(), it);
    }
    List<Member> members = new ArrayList<>();
    for (TreeMap<Long, Backup> backups : clusters.values()) {
      Backup last = backups.lastEntry().getValue();
      try {
        // A damaged cut must not hide the earlier ones. But only the last can rule a cluster out.
        MetadataImage image =
            backups.descendingMap().values().stream()
                .map(catalog::readIfIntact)
                .filter(Objects::nonNull)
                .findFirst()
                .filter(it -> it.backup().equals(last) || counts(it.metadata()))
                .orElseGet(() -> catalog.read(last))
                .metadata();
        if (counts(image)) {
          members.add(new Member(last, image.backups().origin()));
        }
      } catch (RuntimeException e) {
        if (!skipsUnreadable || e instanceof ObjectStoreException it && !it.isLost()) {
          throw e;
        }
      }
    }
    return new ClusterLineage(
        members.stream().filter(it -> members.stream().noneMatch(it::isRehearsalBefore)).toList());
  }

  private static boolean counts(MetadataImage image) {
    boolean hasHadTopics = !image.topicsById().isEmpty() || !image.deletedTopics().isEmpty();
    RestoreOrigin origin = image.backups().origin();
    return hasHadTopics
        && !image.backups().isClosed()
        && !(origin.rehearsal() && origin.order().rehearsal());
  }

  /** The origin of a cluster that restores this cut now. */
  public RestoreOrigin originOf(BackupManifest cut, long nowMs) {
    Member parent = new Member(cut.backup(), cut.metadata().backups().origin());
    List<Backup> relatives =
        members.stream()
            .filter(it -> it.root().equals(parent.root()))
            // Another rehearsal runs no jobs, so it is no reason to hold those of this cluster.
            .filter(it -> !it.origin().rehearsal() || it.id().equals(parent.id()))
            .map(Member::last)
            .toList();
    return new RestoreOrigin(
        parent.root(), parent.id(), nowMs, relatives, RestoreOrder.NONE, false);
  }

  /**
   * The cluster to restore.
   *
   * @param own the store to which the new cluster backs up
   * @throws IllegalArgumentException when an operator must decide
   */
  public UUID choose(RestoreOrder order, ClusterLineage own) {
    Member head = order.namesCluster() ? heirOf(order) : onlyHead(order);
    UUID chosen = head == null ? order.clusterId() : runningAt(order.timeMs(), head);
    for (Member it : Stream.concat(heads().stream(), own.heads().stream()).toList()) {
      if (!order.rehearsal() && order.asksSameAs(it.origin().order()) && !it.id().equals(chosen)) {
        throw new IllegalArgumentException(
            "these settings were used before, and would now lose the work of cluster %s. To keep it, set tidemark.restore.from to its store, without a time. To drop it, run 'tidemark restore' with --cluster %s"
                .formatted(it, chosen));
      }
      if (!order.rehearsal()
          && members.stream()
              .anyMatch(old -> old.id().equals(chosen) && it.continues(old, order.timeMs()))) {
        throw new IllegalArgumentException(
            "these settings would lose the later work of cluster %s. To keep it, %s. To drop it, run 'tidemark restore' with --cluster %s"
                .formatted(
                    it,
                    members.contains(it)
                        ? "name it in tidemark.restore.cluster"
                        : "set tidemark.restore.from to tidemark.backup.url",
                    chosen));
      }
    }
    return chosen;
  }

  /** The clusters that no other one has replaced. */
  private List<Member> heads() {
    return members.stream()
        .filter(
            it ->
                members.stream()
                    .noneMatch(
                        other ->
                            !other.origin().rehearsal()
                                && other.origin().replaced().contains(it.last())))
        .toList();
  }

  private Member onlyHead(RestoreOrder order) {
    List<Member> real = heads().stream().filter(it -> !it.origin().rehearsal()).toList();
    List<Member> heads = order.rehearsal() && !real.isEmpty() ? real : heads();
    if (heads.size() == 1) {
      return heads.get(0);
    }
    throw new IllegalArgumentException(
        heads.isEmpty()
            ? "%s has no backup. Check the URL and the mount. For an empty cluster, restart the nodes without tidemark.restore.from"
                .formatted(order.url())
            : "%s has backups of several clusters; choose one with tidemark.restore.cluster: %s"
                .formatted(order.url(), heads));
  }

  /** The cluster that has replaced the named one by the same settings; null for none. */
  private Member heirOf(RestoreOrder order) {
    List<Member> heads = heads();
    return heads.stream().anyMatch(it -> it.id().equals(order.clusterId()))
        ? null
        : heads.stream()
            .filter(it -> !it.origin().rehearsal() && order.asksSameAs(it.origin().order()))
            .findFirst()
            .orElse(null);
  }

  private UUID runningAt(long timeMs, Member member) {
    UUID parent = member.origin().parent();
    if (!member.origin().exists() || timeMs >= member.origin().sinceMs()) {
      return member.id();
    }
    return members.stream()
        .filter(it -> it.id().equals(parent))
        .findAny()
        .map(it -> runningAt(timeMs, it))
        .orElse(parent);
  }
}
