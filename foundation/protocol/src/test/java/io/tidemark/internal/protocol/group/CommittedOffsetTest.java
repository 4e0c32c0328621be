package io.tidemark.internal.protocol.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.protocol.PartitionId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class CommittedOffsetTest {
  private static CommittedOffset at(long offset, int leaderEpoch) {
    return new CommittedOffset(new PartitionId(new UUID(7, 7), 0), offset, leaderEpoch);
  }

  @Test
  void within_a_leader_epoch_the_higher_offset_is_the_later_position() {
    assertTrue(at(5, 2).isBeyond(at(4, 2)));
    assertFalse(at(5, 2).isBeyond(at(5, 2)));
    assertEquals(at(5, 2), CommittedOffset.laterOf(at(5, 2), at(4, 2)));
  }

  @Test
  void a_newer_leader_epoch_is_the_later_position_regardless_of_its_offset() {
    assertTrue(at(3, 4).isBeyond(at(90, 2)));
    assertFalse(at(90, 2).isBeyond(at(3, 4)));
    assertEquals(at(3, 4), CommittedOffset.laterOf(at(90, 2), at(3, 4)));
  }
}
