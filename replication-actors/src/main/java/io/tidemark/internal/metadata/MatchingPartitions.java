package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Maintains the set of partitions whose state meets a condition, such as having no leader, without
 * scanning all partitions after each metadata change. The caller must pass it every {@link
 * MetadataChange}, beginning with the empty metadata.
 */
public final class MatchingPartitions {
  private final Predicate<PartitionState> condition;
  private final Set<PartitionId> matching = new LinkedHashSet<>();

  public MatchingPartitions(Predicate<PartitionState> condition) {
    this.condition = condition;
  }

  public void update(MetadataChange change) {
    for (PartitionId partition : change.partitions()) {
      PartitionState state = change.after().partition(partition);
      if (state != null && condition.test(state)) {
        matching.add(partition);
      } else {
        matching.remove(partition);
      }
    }
  }

  public Set<PartitionId> all() {
    return Collections.unmodifiableSet(matching);
  }
}
