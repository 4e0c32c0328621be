package io.tidemark.broker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.PartitionState;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.MetadataRecord.PartitionChanged;
import io.tidemark.protocol.MetadataRecord.TopicCreated;
import io.tidemark.protocol.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Broker 1 has a damaged log of a partition that broker 2 has, too. */
class LogRepairsTest {
  private static final int SELF = 1;
  private static final int OTHER = 2;
  private static final PartitionId ID = new PartitionId(new UUID(7, 7), 0);

  private final LogRepairs repairs = new LogRepairs(SELF, List.of());
  private final List<BrokerEffect> out = new ArrayList<>();
  private MetadataImage image =
      MetadataImage.EMPTY.apply(0, new TopicCreated("orders", ID.topicId(), Map.of()));

  private void state(int leader, List<Integer> isr, List<Integer> elr, List<Integer> offline) {
    PartitionState state =
        new PartitionState(
            List.of(SELF, OTHER), isr, elr, leader, 1, 1, false, List.of(), List.of(), offline);
    image = image.apply(image.nextOffset(), new PartitionChanged(ID, state));
  }

  @Test
  void a_damaged_log_is_kept_while_the_partition_may_still_need_it() {
    repairs.found(ID);

    state(SELF, List.of(SELF, OTHER), List.of(), List.of());
    repairs.step(image, 0, out);
    state(OTHER, List.of(OTHER), List.of(SELF), List.of(SELF));
    repairs.step(image, 0, out);
    state(PartitionState.NO_LEADER, List.of(), List.of(OTHER), List.of(SELF));
    repairs.step(image, 0, out);
    assertEquals(List.of(), out);

    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));
    repairs.step(image, 0, out);
    assertEquals(List.of(new BrokerEffect.QuarantineLog(ID)), out);
  }

  @Test
  void a_replica_stays_offline_until_its_damaged_log_is_quarantined() {
    repairs.found(ID);
    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));

    assertEquals(List.of(ID), repairs.step(image, 0, out));
    assertTrue(repairs.hasBegun(ID));
    assertEquals(List.of(), repairs.step(image, LogRepairs.AGAIN_NANOS, out));
    repairs.isQuarantined(ID);

    assertEquals(
        List.of(new BrokerEffect.QuarantineLog(ID), new BrokerEffect.QuarantineLog(ID)), out);
    assertFalse(repairs.hasBegun(ID));
  }

  @Test
  void the_old_log_is_deleted_on_a_full_disk_if_another_replica_has_all_records() {
    repairs.found(ID);
    repairs.isQuarantined(ID);

    state(PartitionState.NO_LEADER, List.of(), List.of(OTHER), List.of());
    assertEquals(List.of(), repairs.makeRoom(image, out));
    state(OTHER, List.of(OTHER), List.of(), List.of());
    assertEquals(List.of(ID), repairs.makeRoom(image, out));
    assertEquals(List.of(), repairs.makeRoom(image, out));

    assertEquals(List.of(new BrokerEffect.DeleteQuarantined(ID)), out);
  }

  @Test
  void the_old_log_is_deleted_when_the_replica_is_in_sync_again() {
    repairs.found(ID);
    state(OTHER, List.of(OTHER), List.of(), List.of(SELF));
    repairs.step(image, 0, out);
    repairs.isQuarantined(ID);
    out.clear();

    repairs.step(image, 1, out);
    assertEquals(List.of(), out);
    state(OTHER, List.of(OTHER, SELF), List.of(), List.of());
    repairs.step(image, 2, out);
    repairs.step(image, 3, out);

    assertEquals(List.of(new BrokerEffect.DeleteQuarantined(ID)), out);
  }
}
