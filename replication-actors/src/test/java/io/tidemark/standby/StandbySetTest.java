package io.tidemark.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.controller.ControllerFixture;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.PartitionId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StandbySetTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1);
  private final MetadataImage before = cluster.image;
  private final PartitionId partition = cluster.create("hosted", 1, Map.of());
  private final StandbySet set = new StandbySet(1);

  @Test
  void a_standby_gets_only_the_metadata_that_concerns_it() {
    assertEquals(List.of(), set.imageChanged(cluster.image).told());
    assertEquals(List.of(partition), set.host("hosted").told());
    assertEquals(List.of(), set.imageChanged(before).stopped());
    cluster.create("other", 1, Map.of());
    assertEquals(List.of(), set.imageChanged(cluster.image).told());
    cluster.start(2);
    assertEquals(List.of(partition), set.imageChanged(cluster.image).told());
  }

  @Test
  void a_silent_follower_counts_as_loaded_for_3_s_and_a_silent_leader_stays() {
    set.host("hosted");
    set.imageChanged(cluster.image);
    set.reported(new StandbyStatus("hosted", partition, false, true, 0, 0, 0, null), 0);
    assertEquals(List.of(partition), set.loaded(2_999_999_999L));
    assertEquals(List.of(), set.loaded(3_000_000_000L));
    set.reported(new StandbyStatus("hosted", partition, true, true, 0, 0, 0, null), 0);
    assertEquals(List.of(partition), set.loaded(3_000_000_000L));
  }
}
