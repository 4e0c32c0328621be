package io.tidemark.internal.broker;

import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.metadata.MetadataChange;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.partition.model.PartitionView.Peer;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerUnfenced;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.wire.WireSerializer;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class PartitionViewTrackerTest {
  private static final UUID TOPIC = new UUID(3, 3);
  private static final PartitionId PARTITION = new PartitionId(TOPIC, 0);
  private static final PartitionId STORED = new PartitionId(TOPIC, 7);
  private static final PartitionId FOREIGN = new PartitionId(new UUID(9, 9), 0);
  private static final int FRAME = 1 << 20;

  private final PartitionViewTracker views =
      new PartitionViewTracker(1, List.of(STORED, FOREIGN), view -> true);
  private MetadataImage image = MetadataImage.EMPTY;

  private void apply(MetadataRecord record) {
    MetadataImage before = image;
    image = image.apply(image.nextOffset(), record);
    views.handleMetadataChange(MetadataChange.between(before, image));
  }

  private void register(int broker, int frame) {
    apply(
        BrokerFixtures.registrationRecord(
            broker,
            new UUID(broker, image.nextOffset()),
            new UUID(broker, 0),
            "h:1",
            /* livenessPort= */ 0,
            /* rack= */ "",
            frame));
  }

  private void topic() {
    register(1, FRAME);
    register(2, 2 * FRAME);
    apply(new BrokerUnfenced(2, 1));
    apply(new TopicCreated("orders", TOPIC, Map.of()));
    apply(state(0));
  }

  private static PartitionChanged state(int partitionEpoch) {
    return new PartitionChanged(
        PARTITION, partitionOn(1, 2).leader(1).partitionEpoch(partitionEpoch).build());
  }

  @Test
  void a_replica_receives_its_metadata_state_once() {
    topic();

    PartitionView view = views.pollViews(image, 0, 0).get(PARTITION);
    views.recordConfirmation(PARTITION, view);

    assertEquals(
        Map.of(2, new Peer(/* brokerEpoch= */ 1, /* eligible= */ true, /* rack= */ "")),
        view.peers());
    assertEquals(0, view.brokerEpoch());
    assertTrue(views.pollViews(image, 0, PartitionViewTracker.RESEND_NANOS * 5).isEmpty());
  }

  @Test
  void an_eligible_replica_may_follow_a_provisional_leader_only_while_its_broker_is_unfenced() {
    topic();
    var state = partitionOn(1, 2).leader(2).isr(List.of(2)).elr(List.of(1)).partitionEpoch(1);
    apply(new PartitionChanged(PARTITION, state.build().asProvisional()));
    assertTrue(views.pollViews(image, 0, 0).get(PARTITION).awaitsLogComparison());

    apply(new BrokerUnfenced(1, 0));

    assertFalse(views.pollViews(image, 0, 0).get(PARTITION).awaitsLogComparison());
  }

  @Test
  void an_unconfirmed_update_is_resent() {
    topic();
    views.pollViews(image, 0, 0);

    assertTrue(views.pollViews(image, 0, PartitionViewTracker.RESEND_NANOS - 1).isEmpty());
    assertFalse(views.pollViews(image, 0, PartitionViewTracker.RESEND_NANOS).isEmpty());
  }

  @Test
  void every_metadata_change_is_sent_to_the_replica() {
    topic();
    views.recordConfirmation(PARTITION, views.pollViews(image, 0, 0).get(PARTITION));

    apply(state(1));

    assertEquals(1, views.pollViews(image, 0, 1).get(PARTITION).state().partitionEpoch());
  }

  @Test
  void no_update_is_sent_before_the_metadata_contains_this_incarnation() {
    topic();

    assertTrue(views.pollViews(image, 9, 0).isEmpty());
  }

  @Test
  void a_failed_replica_receives_its_state_again() {
    topic();
    views.recordConfirmation(PARTITION, views.pollViews(image, 0, 0).get(PARTITION));

    views.scheduleResend(PARTITION);

    assertFalse(views.pollViews(image, 0, 1).isEmpty());
  }

  @Test
  void the_maximum_batch_size_fits_the_smallest_frame_size_of_all_brokers() {
    topic();

    int largest = views.pollViews(image, 0, 0).get(PARTITION).topic().maxBatchBytes();

    assertEquals(FRAME - WireSerializer.OVERHEAD_BYTES, largest);
  }

  @Test
  void unconfirmed_updates_are_limited_and_unresponsive_replicas_do_not_starve_the_others() {
    topic();
    for (int i = 1; i < PartitionViewTracker.MAX_UNCONFIRMED + 2; i++) {
      apply(new PartitionChanged(new PartitionId(TOPIC, i), state(0).state()));
    }

    Map<PartitionId, PartitionView> first = views.pollViews(image, 0, 0);
    assertEquals(PartitionViewTracker.MAX_UNCONFIRMED, first.size());
    assertEquals(Map.of(), views.pollViews(image, 0, 0));
    views.recordConfirmation(PARTITION, first.get(PARTITION));
    assertEquals(1, views.pollViews(image, 0, 0).size());

    PartitionId last = new PartitionId(TOPIC, PartitionViewTracker.MAX_UNCONFIRMED + 1);
    assertTrue(views.pollViews(image, 0, PartitionViewTracker.RESEND_NANOS).containsKey(last));
  }

  private void moveAway(int partitionEpoch) {
    PartitionState elsewhere = partitionOn(2).leaderEpoch(1).partitionEpoch(partitionEpoch).build();
    apply(new PartitionChanged(PARTITION, elsewhere));
  }

  @Test
  void removal_of_an_unassigned_replica_is_retried_until_it_is_confirmed() {
    topic();
    views.pollViews(image, 0, 0);
    views.pollRemovals(image, 0, 0).forEach(views::completeRemoval);

    moveAway(1);

    assertTrue(views.pollViews(image, 0, 1).isEmpty());
    assertEquals(List.of(PARTITION), views.pollRemovals(image, 0, 1));
    assertEquals(List.of(), views.pollRemovals(image, 0, 2));
    assertEquals(
        List.of(PARTITION), views.pollRemovals(image, 0, 1 + PartitionViewTracker.RESEND_NANOS));
    views.completeRemoval(PARTITION);
    assertEquals(List.of(), views.pollRemovals(image, 0, 5 * PartitionViewTracker.RESEND_NANOS));
  }

  @Test
  void a_replica_reassigned_back_to_the_broker_is_started_and_its_removal_is_cancelled() {
    topic();
    views.pollViews(image, 0, 0);
    moveAway(1);
    views.pollRemovals(image, 0, 1);

    apply(state(2));

    assertFalse(
        views.pollRemovals(image, 0, 5 * PartitionViewTracker.RESEND_NANOS).contains(PARTITION));
    assertEquals(2, views.pollViews(image, 0, 2).get(PARTITION).state().partitionEpoch());
  }

  @Test
  void data_of_a_replica_reassigned_while_this_broker_was_down_is_deleted() {
    topic();

    assertEquals(List.of(STORED), views.pollRemovals(image, 0, 0));
  }

  @Test
  void data_of_a_topic_unknown_to_this_cluster_is_kept() {
    topic();

    assertFalse(views.pollRemovals(image, 0, 0).contains(FOREIGN));
  }

  @Test
  void no_replica_is_removed_before_the_metadata_contains_this_incarnation() {
    topic();

    assertEquals(List.of(), views.pollRemovals(image, 9, 0));
  }

  @Test
  void stale_metadata_causes_no_removal_and_no_update() {
    register(1, FRAME);
    MetadataImage older = image;
    register(2, FRAME);
    apply(new TopicCreated("orders", TOPIC, Map.of()));
    apply(state(0));
    views.pollViews(image, 0, 0);
    views.pollRemovals(image, 0, 0).forEach(views::completeRemoval);

    assertEquals(Map.of(), views.pollViews(older, 0, 5 * PartitionViewTracker.RESEND_NANOS));
    assertEquals(List.of(), views.pollRemovals(older, 0, 5 * PartitionViewTracker.RESEND_NANOS));
  }

  @Test
  void a_follower_whose_replica_is_offline_is_not_eligible_although_its_broker_is_in_service() {
    topic();

    apply(
        new PartitionChanged(
            PARTITION,
            partitionOn(1, 2).isr(List.of(1)).offline(List.of(2)).partitionEpoch(1).build()));

    assertFalse(views.pollViews(image, 0, 0).get(PARTITION).peers().get(2).eligible());
  }
}
