package io.tidemark.internal.coordinator.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.coordinator.Coordinator.StoredRecord;
import io.tidemark.internal.coordinator.group.record.GroupRecord;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.List;
import org.junit.jupiter.api.Test;

class HangingOffsetsTest {
  private static final long MINUTE_MS = 60_000;

  @Test
  void transactional_offsets_pending_for_twenty_minutes_cause_one_warning_with_the_abort_command() {
    CoordinatorFixture coordinator = new CoordinatorFixture();
    var offset = new CommittedOffset(CoordinatorFixture.partition(0), 5, 0);
    var pending = GroupFixtures.pendingOffset(/* producerId= */ 42, offset);
    coordinator.log.add(
        new StoredRecord<>(
            0, 0, new GroupRecord.OffsetsPending(0, "billing", List.of(pending), List.of())));
    coordinator.startCoordinator(1, 1);

    coordinator.advanceMillis(1);
    coordinator.advanceMillis(19 * MINUTE_MS);
    assertEquals(List.of(), coordinator.warnings);
    coordinator.advanceMillis(MINUTE_MS);
    coordinator.advanceMillis(MINUTE_MS);

    assertEquals(1, coordinator.warnings.size());
    String warning = coordinator.warnings.get(0);
    assertTrue(warning.contains("'billing'"), warning);
    assertTrue(
        warning.endsWith("--topic __consumer_offsets --partition 0 --start-offset 42"), warning);
  }
}
