package io.tidemark.internal.entityjournal.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.stream.StreamHead;
import java.nio.ByteBuffer;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class WaypointIndexTest {
  private final WaypointIndex index = new WaypointIndex(new UUID(1, 1));
  private final ByteBuffer key = UTF_8.encode("events/A|1");

  @Test
  void a_full_index_keeps_fewer_waypoints_and_can_still_remove_them_all() {
    long highest = 5L * 64 * WaypointIndex.MAX_WAYPOINTS;
    for (long sequenceNr = 64; sequenceNr <= highest; sequenceNr += 64) {
      index.add(key, sequenceNr - 64, new StreamHead(sequenceNr, 2 * sequenceNr));
    }

    assertThat(index.bytes()).isLessThan(1 << 20);
    assertThat(index.find(key, 1)).isEqualTo(new StreamHead(512, 1_024));
    assertThat(index.find(key, highest - 512))
        .isEqualTo(new StreamHead(highest - 512, 2 * highest - 1_024));

    index.removeAll(key, highest);

    assertThat(index.find(key, 1)).isEqualTo(StreamHead.NONE);
  }

  @Test
  void a_jump_of_the_sequence_number_leaves_no_waypoint_that_a_deletion_would_miss() {
    index.add(key, 0, new StreamHead(64, 7));

    index.add(key, 64, new StreamHead(Long.MAX_VALUE, 8));

    assertThat(index.find(key, 1)).isEqualTo(StreamHead.NONE);
  }
}
