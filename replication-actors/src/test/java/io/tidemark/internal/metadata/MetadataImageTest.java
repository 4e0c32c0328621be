package io.tidemark.internal.metadata;

import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerFenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerRegistered;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerShuttingDown;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerUnfenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.LeaderStarted;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.ProducerIdsGiven;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MetadataImageTest {
  private static final UUID TOPIC = new UUID(7, 7);
  private static final PartitionId PARTITION = new PartitionId(TOPIC, 0);

  @Test
  void a_registered_broker_starts_fenced_and_its_epoch_is_the_offset_of_its_registration() {
    MetadataImage image = fold(new LeaderStarted(1, 1), registered(1, 100));
    assertEquals(1, image.brokers().get(1).epoch());
    assertEquals(true, image.brokers().get(1).fenced());
    assertEquals("", image.brokers().get(1).rack());
    MetadataImage unfenced = image.apply(2, new BrokerUnfenced(1, 1));
    assertEquals(true, unfenced.brokers().get(1).isEligible());
    assertEquals(
        false, unfenced.apply(3, new BrokerShuttingDown(1, 1)).brokers().get(1).isEligible());
    assertEquals(true, image.brokers().get(1).fenced(), "an image never changes");
  }

  @Test
  void a_record_at_a_wrong_offset_or_that_contradicts_the_image_is_rejected() {
    MetadataImage image = fold(registered(1, 100), new TopicCreated("t", TOPIC, Map.of()));
    assertRejected(image, 1, new LeaderStarted(1, 1));
    assertRejected(image, 3, new LeaderStarted(1, 1));
    assertRejected(
        image, 2, new BrokerFenced(/* brokerId= */ 1, /* brokerEpoch= */ 5, /* expired= */ false));
    assertRejected(
        image, 2, new BrokerFenced(/* brokerId= */ 2, /* brokerEpoch= */ 0, /* expired= */ false));
    assertRejected(image, 2, new TopicCreated("t", new UUID(8, 8), Map.of()));
    assertRejected(image, 2, new TopicCreated("u", TOPIC, Map.of()));
    assertRejected(image, 2, new PartitionChanged(new PartitionId(new UUID(8, 8), 0), on(1)));
  }

  @Test
  void a_reassigned_partition_is_found_on_its_new_brokers_only() {
    MetadataImage image =
        fold(
            new TopicCreated("t", TOPIC, Map.of()),
            new PartitionChanged(PARTITION, on(1, 2)),
            new PartitionChanged(PARTITION, on(2, 3)));
    assertEquals(List.of(PARTITION), image.partitionsOf("t"));
    assertEquals(List.of(), image.partitionsOf("other"));
    assertEquals(Map.of(image.partition(PARTITION).replicas().get(0), 1), image.preferredLeaders());
    assertEquals(List.of(), image.partitionsOn(1));
    assertEquals(List.of(PARTITION), image.partitionsOn(2));
    assertEquals(List.of(PARTITION), image.partitionsOn(3));
    assertEquals(1, image.topicsById().get(TOPIC).partitions());
    assertNull(image.partition(new PartitionId(TOPIC, 1)));
  }

  @Test
  void the_smallest_transport_limit_of_all_brokers_limits_messages() {
    assertEquals(Integer.MAX_VALUE, MetadataImage.EMPTY.smallestMaxMessageBytes());
    assertEquals(50, fold(registered(1, 100), registered(2, 50)).smallestMaxMessageBytes());
  }

  @Test
  void applying_the_same_records_builds_equal_images() {
    MetadataRecord[] log = {
      registered(1, 100), new TopicCreated("t", TOPIC, Map.of()), new ProducerIdsGiven(1_000)
    };
    assertEquals(fold(log), fold(log));
    assertEquals(1_000, fold(log).nextProducerId());
    assertEquals(3, fold(log).nextOffset());
  }

  private static void assertRejected(MetadataImage image, long offset, MetadataRecord record) {
    assertThrows(IllegalArgumentException.class, () -> image.apply(offset, record));
  }

  private static MetadataImage fold(MetadataRecord... records) {
    MetadataImage image = MetadataImage.EMPTY;
    for (MetadataRecord record : records) {
      image = image.apply(image.nextOffset(), record);
    }
    return image;
  }

  private static BrokerRegistered registered(int id, int maxMessageBytes) {
    return BrokerFixtures.registrationRecord(
        id,
        new UUID(id, 1),
        new UUID(id, 0),
        "host:1",
        /* livenessPort= */ 0,
        /* rack= */ null,
        maxMessageBytes);
  }

  private static PartitionState on(Integer... replicas) {
    List<Integer> all = List.of(replicas);
    return partitionOn(all).build();
  }
}
