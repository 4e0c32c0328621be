package io.tidemark.internal.broker;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.NodesImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A broker starts with the log of a partition that has meanwhile been moved to broker 4. */
class LeftoverLogsTest {
  private static final PartitionId PARTITION = new PartitionId(new UUID(7, 7), 0);
  private static final UUID LEADERS_DIRECTORY = new UUID(4, 4);
  private static final long BROKER_EPOCH = 2;

  private final LeftoverLogs leftovers = new LeftoverLogs(List.of(PARTITION));
  private MetadataImage image = MetadataImage.EMPTY;

  @BeforeEach
  void moveThePartition() {
    apply(BrokerFixtures.registrationRecord(4, new UUID(1, 4), LEADERS_DIRECTORY, "host:4"));
    apply(new MetadataRecord.TopicCreated("orders", PARTITION.topicId(), Map.of()));
    elect(/* epoch= */ 1, /* uncleanEpoch= */ 0);
  }

  private void apply(MetadataRecord record) {
    image = image.apply(image.nextOffset(), record);
  }

  private void elect(int epoch, int uncleanEpoch) {
    apply(
        new MetadataRecord.PartitionChanged(
            PARTITION, BrokerCoreTest.ledElsewhere(4, epoch, uncleanEpoch)));
  }

  @Test
  void a_leftover_log_stays_until_the_leader_has_read_this_brokers_registration() {
    apply(NodesImage.toDirectoriesSeen(Map.of(LEADERS_DIRECTORY, BROKER_EPOCH)));
    assertTrue(leftovers.mustWait(PARTITION, image, BROKER_EPOCH));

    apply(NodesImage.toDirectoriesSeen(Map.of(LEADERS_DIRECTORY, BROKER_EPOCH + 1)));
    assertFalse(leftovers.mustWait(PARTITION, image, BROKER_EPOCH));
    assertFalse(leftovers.mayBeLastCopy(PARTITION, image));
  }

  @Test
  void a_leftover_log_is_saved_if_the_leader_comes_from_an_unclean_election() {
    elect(/* epoch= */ 2, /* uncleanEpoch= */ 2);

    assertTrue(leftovers.mayBeLastCopy(PARTITION, image));
  }

  @Test
  void the_log_of_a_replica_that_has_run_in_this_process_is_deleted_at_once() {
    elect(/* epoch= */ 2, /* uncleanEpoch= */ 2);

    leftovers.forget(PARTITION);

    assertFalse(leftovers.mustWait(PARTITION, image, BROKER_EPOCH));
    assertFalse(leftovers.mayBeLastCopy(PARTITION, image));
  }
}
