package io.tidemark.internal.backup.restore;

import io.tidemark.internal.archive.ArchiveListing;
import io.tidemark.internal.archive.ObjectRewrite;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.context.BackupPort;
import io.tidemark.internal.catalog.BackupCatalogProvider;
import io.tidemark.internal.catalog.BackupLogReader;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.RestoreState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Copies the old records of topics with tiered storage from the backup into the restored cluster's
 * own folder in the object store. Replicas do not download these records during a restore, and
 * cannot keep reading them from the backup, which may expire. Copying begins once a topic's
 * replicas have their complete logs, so that it includes every object that they rely on.
 */
final class TieredObjectCopier {

  private static final int MAX_CONCURRENT_OPERATIONS = 4;

  /**
   * A blocking operation for one topic, which returns the further operations that it has found
   * necessary.
   */
  private record Work(UUID topicId, Function<BackupCatalogProvider, List<Work>> run) {}

  private final BackupPort port;
  private final RestoreState restore;
  private final UUID ownClusterId;
  private final Deque<Work> queue = new ArrayDeque<>();

  /** The number of queued or running work items for each topic. */
  private final Map<UUID, Integer> unfinished = new HashMap<>();

  private int running;
  private @Nullable RuntimeException lastFailure;

  TieredObjectCopier(BackupPort port, RestoreState restore) {
    this.port = port;
    this.restore = restore;
    this.ownClusterId = port.image().requireClusterId();
  }

  /** Starts or continues copying the topic's objects, and returns whether all have been copied. */
  boolean continueCopying(TopicImage topic) {
    if (unfinished.putIfAbsent(topic.id(), topic.partitions()) == null) {
      for (int i = 0; i < topic.partitions(); i++) {
        PartitionId id = new PartitionId(topic.id(), i);
        queue.add(new Work(topic.id(), catalogs -> planCopies(id, it -> true, catalogs)));
      }
    }
    startQueuedWork();
    return unfinished.get(topic.id()) == 0;
  }

  /**
   * Returns a copy operation for each of the partition's tiered objects that matches the filter and
   * has not been copied yet. This method blocks.
   */
  private List<Work> planCopies(
      PartitionId id, Predicate<ObjectName> filter, BackupCatalogProvider catalogs) {
    Set<ObjectName> copied =
        Set.copyOf(ArchiveListing.list(catalogs.catalogAt("").folder(ownClusterId, id)).names());
    return new BackupLogReader(catalogs, restore, id)
        .tieredObjects().stream()
            .filter(it -> filter.test(it) && !copied.contains(it))
            .map(name -> new Work(id.topicId(), it -> copy(id, name, it)))
            .toList();
  }

  /**
   * Copies one object. If a merge has replaced it, returns the operations that copy its
   * replacements instead. This method blocks.
   */
  private List<Work> copy(PartitionId id, ObjectName name, BackupCatalogProvider catalogs) {
    PartitionFolder from =
        catalogs.catalogAt(restore.url()).folder(restore.backup().clusterId(), id);
    PartitionFolder to = catalogs.catalogAt("").folder(ownClusterId, id);
    try {
      ObjectRewrite.copy(name, from, to);
      return List.of();
    } catch (ObjectStoreException e) {
      if (!e.isMissingOrDamaged() || from.exists(name)) {
        throw e;
      }
      // The source cluster has probably merged the object, so copy its replacement. If the records
      // are really lost, the new listing fails.
      return planCopies(
          id,
          it -> it.firstOffset() < name.endOffset() && name.firstOffset() < it.endOffset(),
          catalogs);
    }
  }

  /**
   * Starts queued work up to the concurrency limit. A failure does not call this method, so that a
   * failing store is not retried in a tight loop.
   */
  private void startQueuedWork() {
    for (;
        running < MAX_CONCURRENT_OPERATIONS
            && !port.image().backups().restore().cancelled()
            && !queue.isEmpty();
        running++) {
      Work work = queue.remove();
      port.offload(
          work.run(),
          more -> {
            running--;
            lastFailure = null;
            queue.addAll(more);
            unfinished.merge(work.topicId(), more.size() - 1, Integer::sum);
            startQueuedWork();
          },
          cause -> {
            running--;
            lastFailure = cause;
            queue.add(work);
          });
    }
  }

  boolean isRetrying() {
    return lastFailure != null;
  }

  String describeProgress() {
    return lastFailure == null
        ? "copying the objects of tiered topics; %s are left".formatted(queue.size() + running)
        : "retrying, because " + lastFailure.getMessage();
  }

  /** Returns the last failure's message if an object was missing or corrupt, and otherwise null. */
  @Nullable String lossMessage() {
    return lastFailure instanceof ObjectStoreException it && it.isMissingOrDamaged()
        ? it.getMessage()
        : null;
  }
}
