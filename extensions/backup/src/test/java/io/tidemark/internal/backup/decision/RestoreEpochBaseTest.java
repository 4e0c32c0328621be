package io.tidemark.internal.backup.decision;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.Backup;
import io.tidemark.internal.backup.catalog.BackupManifest;
import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import io.tidemark.internal.protocol.metadata.RestoreState;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RestoreEpochBaseTest {
  private static final UUID CLUSTER = new UUID(1, 1);
  private static final PartitionId ORDERS = new PartitionId(new UUID(99, 99), 0);
  private static final long NOON = Instant.parse("2027-03-01T12:00:00Z").toEpochMilli();
  private static final long HOUR = 3_600_000;

  private static MetadataImage original() {
    ControllerFixture cluster = ControllerFixture.withBrokers(1);
    cluster.request(new CreateTopic(ORDERS.topicId(), "orders", 1, 1, Map.of()));
    return cluster.image;
  }

  private static MetadataImage restore(MetadataImage image, long backupMs, long nowMs) {
    BackupManifest cut =
        new BackupManifest(
            new Backup(CLUSTER, 1, backupMs),
            image,
            Map.of(ORDERS, new BackupManifest.PartitionRange(null, 0)));
    RestoreOrigin origin =
        new RestoreOrigin(CLUSTER, CLUSTER, nowMs, List.of(), RestoreOrder.NONE, false);
    MetadataBatchBuilder changes = new MetadataBatchBuilder(ControllerFixture.withBrokers(1).image);
    BackupChanges.beginClusterRestore(cut, RestoreState.NONE, origin).decide(changes);
    BackupChanges.completeEmptinessCheck(cut, true).decide(changes);
    BackupChanges.restoreNextBatch(cut, 1).decide(changes);
    return changes.image();
  }

  private static void assertLeaps(MetadataImage from, MetadataImage to) {
    assertThat(to.partition(ORDERS).leaderEpoch())
        .isGreaterThan(from.partition(ORDERS).leaderEpoch() + 1_000);
    assertThat(to.partition(ORDERS).partitionEpoch())
        .isGreaterThan(from.partition(ORDERS).partitionEpoch() + 1_000);
    assertThat(to.nextProducerId())
        .isGreaterThan(from.nextProducerId() + 500_000)
        .isLessThan(1L << 39);
  }

  @Test
  void
      a_second_restore_from_any_backup_starts_with_far_higher_epochs_and_producer_ids_than_the_first() {
    MetadataImage first = restore(original(), NOON - 9 * HOUR, NOON);
    for (long age : List.of(1, 9, 20)) {
      assertLeaps(first, restore(original(), NOON - age * HOUR, NOON + HOUR));
    }
  }

  @Test
  void each_restore_from_the_backup_of_a_restored_cluster_raises_epochs_and_producer_ids_again() {
    MetadataImage first = restore(original(), NOON - HOUR, NOON);
    MetadataImage second = restore(first, NOON, NOON + HOUR);
    assertLeaps(first, second);
    assertLeaps(second, restore(first, NOON, NOON + 2 * HOUR));
  }

  @Test
  void a_restore_raises_epochs_without_overflow_even_if_the_clock_is_far_behind_or_ahead() {
    assertLeaps(original(), restore(original(), NOON, 0));
    MetadataImage ahead = restore(original(), NOON, 100 * NOON);
    assertLeaps(ahead, restore(ahead, NOON, 200 * NOON));
  }
}
