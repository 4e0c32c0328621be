package io.tidemark.management.internal.monitor;

import static io.tidemark.management.internal.monitor.ProjectionLagProbe.countPausedInstances;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.entityjournal.IndexKey;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import io.tidemark.internal.entityjournal.projection.ProjectionRecord;
import io.tidemark.internal.entityjournal.projection.ProjectionRecordId;
import io.tidemark.internal.entityjournal.projection.ProjectionSource;
import io.tidemark.internal.entityjournal.projection.StoredProjection;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProjectionLagProbeTest {
  private static final ProjectionSource.Query QUERY =
      new ProjectionSource.Query(
          JournalTopic.DEFAULT, IndexKey.type(StreamId.Kind.EVENTS, "Cart"), 0, 1023);

  private static ProjectionRecord ownedBy(String key) {
    return ProjectionRecord.NEW
        .withSource(QUERY)
        .withOwners(List.of(new ProjectionRecord.Owner(key, "", "")));
  }

  private static StoredProjection instance(String key, boolean isPaused) {
    return new StoredProjection(
        new ProjectionRecordId.Instance("totals", key),
        /* revision= */ 1,
        ownedBy(key).withPaused(isPaused));
  }

  /** Counts the paused instances if the partitions belong to the instances with these keys. */
  private static int countPaused(String... owners) {
    List<StoredProjection> records = new ArrayList<>();
    records.add(instance("lower", /* isPaused= */ true));
    records.add(instance("upper", /* isPaused= */ true));
    records.add(instance("whole", /* isPaused= */ false));
    for (int partition = 0; partition < owners.length; partition++) {
      var id = new ProjectionRecordId.Slices("totals", QUERY.inPartition(partition));
      records.add(new StoredProjection(id, /* revision= */ 1, ownedBy(owners[partition])));
    }
    return countPausedInstances(records);
  }

  @Test
  void paused_instances_no_longer_count_once_instances_with_other_ranges_have_replaced_them() {
    assertEquals(0, countPaused("whole", "whole"));
    assertEquals(2, countPaused("lower", "upper"));
  }
}
