package io.tidemark.internal.backup.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.log.index.LeaderEpochs;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A leader has uploaded the offsets 0 to 9, and then a base from its new log start, 4. */
class ArchiveListingTest {
  private static final LeaderEpochs.Entry FIRST_LEADER = new LeaderEpochs.Entry(1, 0);
  private static final LogRange FROM_THE_BASE =
      new LogRange(4, 10, LeaderEpochs.of(List.of(FIRST_LEADER)));
  private static final LogRange OF_A_LATER_LEADER =
      new LogRange(2, 10, LeaderEpochs.of(List.of(FIRST_LEADER, new LeaderEpochs.Entry(2, 10))));

  private final PartitionFolder folder = new PartitionFolder(new MemoryStore(), "cluster/topic-0/");

  ArchiveListingTest() {
    folder.put(objectUpToOffset10(/* firstOffset= */ 0, /* base= */ null), List.of());
    folder.put(
        objectUpToOffset10(
            /* firstOffset= */ 4,
            new ObjectName.Base(/* endOffset= */ 10, /* leaderEpoch= */ 1, /* compactedAtMs= */ 1)),
        List.of());
  }

  @Test
  void an_object_replaced_by_a_base_object_is_kept_while_a_backup_starts_below_that_base() {
    ArchiveListing.list(folder).deleteUnneeded(folder, FROM_THE_BASE, OF_A_LATER_LEADER);

    assertLaterLeaderFindsAllFrom(2);
  }

  @Test
  void
      after_a_replaced_object_is_deleted_a_later_leader_finds_a_complete_archive_from_the_new_start_offset() {
    ArchiveListing.list(folder).deleteUnneeded(folder, FROM_THE_BASE, FROM_THE_BASE);

    assertLaterLeaderFindsAllFrom(4);
  }

  private void assertLaterLeaderFindsAllFrom(long start) {
    CoveringObjects cover = ArchiveListing.list(folder).selectCovering(OF_A_LATER_LEADER);
    assertTrue(cover.isComplete(), cover::toString);
    assertEquals(start, cover.startOffset());
  }

  private static ObjectName objectUpToOffset10(long firstOffset, ObjectName.Base base) {
    return new ObjectName(
        /* endOffset= */ 10,
        firstOffset,
        FIRST_LEADER.epoch(),
        /* maxTimestamp= */ 0,
        /* uploadedAtMs= */ 0,
        /* batchBytes= */ 0,
        base);
  }
}
