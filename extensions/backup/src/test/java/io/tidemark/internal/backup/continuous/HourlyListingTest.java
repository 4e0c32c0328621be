package io.tidemark.internal.backup.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.archive.format.LogRange;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.log.index.LeaderEpochs;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class HourlyListingTest {
  private static final long HOUR_MS = 3_600_000;
  private static final PartitionId BUSY = new PartitionId(new UUID(1, 1), 0);

  private static BackupManifest manifestAfter(int hours) {
    Map<PartitionId, BackupManifest.PartitionRange> ranges = new LinkedHashMap<>();
    for (int i = 0; i <= 1_000; i++) {
      LogRange range = new LogRange(0, i == BUSY.partition() ? 1 + hours : 1, LeaderEpochs.EMPTY);
      ranges.put(new PartitionId(BUSY.topicId(), i), new BackupManifest.PartitionRange(range, 1));
    }
    return new BackupManifest(
        new Backup(new UUID(2, 2), hours, hours), MetadataImage.EMPTY, ranges);
  }

  @Test
  void each_hour_lists_the_changed_partitions_and_the_next_250_idle_ones() {
    HourlyListing listing = new HourlyListing();
    Set<PartitionId> all = listing.takeDue(manifestAfter(0), 0);
    Set<PartitionId> listed = new HashSet<>();

    for (int hours = 1; hours <= 4; hours++) {
      assertThat(listing.takeDue(manifestAfter(hours), hours * HOUR_MS - 1)).isEmpty();
      Set<PartitionId> due = listing.takeDue(manifestAfter(hours), hours * HOUR_MS);
      assertThat(due).hasSize(251).contains(BUSY);
      listed.addAll(due);
    }

    assertThat(listed).hasSize(1_001).isEqualTo(all);
  }
}
