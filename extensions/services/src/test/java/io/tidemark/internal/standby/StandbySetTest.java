package io.tidemark.internal.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.DeclaredRetention;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.StateMachineHosts;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StandbySetTest {
  private final ControllerFixture cluster = ControllerFixture.withBrokers(1);
  private final MetadataImage before = cluster.image;
  private final PartitionId partition = cluster.createTopic("hosted", 1, Map.of());
  private final UUID incarnation = cluster.image.brokers().get(1).incarnation();
  private final StandbySet set = new StandbySet(1, incarnation);

  @Test
  void a_standby_gets_only_the_metadata_that_concerns_it() {
    assertEquals(List.of(), set.handleMetadataChange(cluster.image).toUpdate());
    assertEquals(List.of(partition), set.hostTopic("hosted").toUpdate());
    assertEquals(List.of(), set.handleMetadataChange(before).toStop());
    cluster.createTopic("other", 1, Map.of());
    assertEquals(List.of(), set.handleMetadataChange(cluster.image).toUpdate());
    cluster.start(2);
    assertEquals(List.of(partition), set.handleMetadataChange(cluster.image).toUpdate());
  }

  @Test
  void a_state_machine_type_does_not_start_before_the_metadata_lists_this_process_as_its_host() {
    set.hostTopic(TopicName.MACHINES + "order");

    assertEquals(
        List.of(),
        set.handleMetadataChange(withMachines(cluster.image, "order", UUID.randomUUID()))
            .toUpdate());
    assertEquals(
        1, set.handleMetadataChange(withMachines(cluster.image, "order")).toUpdate().size());
  }

  private MetadataImage withMachines(MetadataImage image, String type) {
    return withMachines(image, type, incarnation);
  }

  private MetadataImage withMachines(MetadataImage image, String type, UUID process) {
    var host = new StateMachineHosts.Host(1, process, DeclaredRetention.NONE);
    PartitionId id = new PartitionId(UUID.randomUUID(), 0);
    long next = image.nextOffset();
    return image
        .apply(
            next,
            new MetadataRecord.TopicCreated(TopicName.MACHINES + type, id.topicId(), Map.of()))
        .apply(next + 1, new MetadataRecord.PartitionChanged(id, image.partition(partition)))
        .apply(
            next + 2,
            new MetadataRecord.HostingChanged(
                TopicName.MACHINES + type,
                new StateMachineHosts(0, DeclaredRetention.NONE, List.of(host))));
  }

  @Test
  void a_followers_loaded_status_expires_after_3_seconds_but_a_leaders_status_does_not() {
    set.hostTopic("hosted");
    set.handleMetadataChange(cluster.image);
    set.recordStatus(loadedStatus(/* leads= */ false), 0);
    assertEquals(List.of(partition), set.loadedPartitions(2_999_999_999L));
    assertEquals(List.of(), set.loadedPartitions(3_000_000_000L));
    set.recordStatus(loadedStatus(/* leads= */ true), 0);
    assertEquals(List.of(partition), set.loadedPartitions(3_000_000_000L));
  }

  private StandbyStatus loadedStatus(boolean leads) {
    return new StandbyStatus(
        "hosted",
        partition,
        leads,
        /* loaded= */ true,
        ReleaseCheckStatus.PASSED,
        /* appliedOffset= */ 0,
        /* sessions= */ 0,
        /* busyPercent= */ 0,
        /* timestampMs= */ 0,
        /* state= */ null);
  }
}
