package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.PartitionId;
import java.util.LinkedHashSet;
import java.util.Objects;
import java.util.Set;

/**
 * The cluster's metadata before and after a node has applied some committed records. The node
 * publishes each change on its actor system's event stream, except one that results from loading a
 * snapshot. The affected partitions are listed, so that subscribers need not scan all partitions
 * after each change.
 *
 * @param partitions the partitions that were created, changed or deleted, or whose topic's settings
 *     changed
 */
public record MetadataChange(
    MetadataImage before, MetadataImage after, Set<PartitionId> partitions) {

  /**
   * Returns a change from empty metadata to the given image, for example after loading a snapshot.
   */
  public static MetadataChange fromEmpty(MetadataImage image) {
    return new MetadataChange(MetadataImage.EMPTY, image, image.partitions().keySet());
  }

  /**
   * Computes the change between two images by comparing all of their partitions. Either image may
   * be the newer one.
   */
  public static MetadataChange between(MetadataImage before, MetadataImage after) {
    Set<PartitionId> changed = new LinkedHashSet<>(before.partitions().keySet());
    changed.addAll(after.partitions().keySet());
    changed.removeIf(
        id ->
            Objects.equals(before.partition(id), after.partition(id))
                && configOf(id, before).equals(configOf(id, after)));
    return new MetadataChange(before, after, changed);
  }

  private static TopicConfig configOf(PartitionId partition, MetadataImage image) {
    return image.requireTopic(partition.topicId()).config();
  }

  /**
   * Returns the change relative to the image {@code lastSeen}, for a subscriber that may have
   * missed earlier changes.
   */
  @SuppressWarnings("ReferenceEquality") // Comparing the contents would visit all partitions.
  public MetadataChange since(MetadataImage lastSeen) {
    return before == lastSeen ? this : between(lastSeen, after);
  }

  /** Returns whether a broker has registered or left, or has changed its state. */
  public boolean changesBrokers() {
    return !before.brokers().equals(after.brokers());
  }

  /** Returns whether a restore has begun, ended or entered another phase. */
  public boolean changesRestore() {
    return !before.backups().restore().equals(after.backups().restore());
  }
}
