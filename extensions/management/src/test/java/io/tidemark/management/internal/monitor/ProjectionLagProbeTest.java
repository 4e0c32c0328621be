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
import java.util.List;
import org.junit.jupiter.api.Test;

class ProjectionLagProbeTest {
  private static StoredProjection instance(int minSlice, int maxSlice, boolean isPaused) {
    var query =
        new ProjectionSource.Query(
            JournalTopic.DEFAULT, IndexKey.type(StreamId.Kind.EVENTS, "Cart"), minSlice, maxSlice);
    return new StoredProjection(
        new ProjectionRecordId.Instance("totals", minSlice + "-" + maxSlice),
        /* revision= */ 1,
        ProjectionRecord.NEW.withSource(query).withPaused(isPaused));
  }

  @Test
  void paused_instances_no_longer_count_once_instances_with_other_ranges_have_replaced_them() {
    StoredProjection lower = instance(0, 511, /* isPaused= */ true);
    StoredProjection upper = instance(512, 1023, /* isPaused= */ true);
    StoredProjection whole = instance(0, 1023, /* isPaused= */ false);

    assertEquals(0, countPausedInstances(List.of(lower, upper, whole)));
    assertEquals(2, countPausedInstances(List.of(whole, lower, upper)));
  }
}
