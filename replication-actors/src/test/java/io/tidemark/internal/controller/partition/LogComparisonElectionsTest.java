package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.decision.ControllerEffect;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd;
import io.tidemark.internal.protocol.controller.ReplicaLogEnd.EpochStart;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests when the controller starts and stops asking a leaderless partition's replicas for their
 * logs, and what it reports.
 */
class LogComparisonElectionsTest {
  private static final List<Integer> REPLICAS = List.of(1, 2);

  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2);
  private final PartitionId orders = controller.createTopic("orders", REPLICAS.size(), Map.of());
  private final PartitionId invoices =
      controller.createTopic("invoices", REPLICAS.size(), Map.of());
  private final MetadataBatchBuilder changes = new MetadataBatchBuilder(controller.image);
  private final LogComparisonElections elections =
      new LogComparisonElections(controller.image, /* sessionTimeoutNanos= */ SECOND);
  private long now;

  @Test
  void deleting_a_topic_ends_only_the_elections_of_its_own_partitions() {
    loseLeader(orders, /* elr= */ REPLICAS);
    loseLeader(invoices, /* elr= */ REPLICAS);
    assertThat(poll()).containsOnly(orders, invoices);

    append(new MetadataRecord.TopicDeleted(orders.topicId()));

    assertThat(poll()).containsOnly(invoices);
  }

  @Test
  void
      replicas_without_all_committed_records_are_polled_only_while_the_topic_allows_unclean_elections() {
    loseLeader(orders, /* elr= */ List.of());
    assertThat(poll()).isEmpty();

    allowUncleanElections(true);
    assertThat(poll()).containsOnly(orders);

    allowUncleanElections(false);
    assertThat(poll()).isEmpty();
  }

  @Test
  void the_replicas_of_a_restored_topic_are_polled_as_soon_as_its_download_has_ended() {
    append(new MetadataRecord.TopicRestored(orders.topicId(), /* filling= */ true));
    loseLeader(orders, /* elr= */ REPLICAS);
    assertThat(poll()).isEmpty();

    append(new MetadataRecord.TopicRestored(orders.topicId(), /* filling= */ false));

    assertThat(poll()).containsOnly(orders);
  }

  @Test
  void a_request_for_an_unclean_election_does_not_carry_over_to_the_next_outage() {
    loseLeader(orders, /* elr= */ REPLICAS);
    elections.requestUncleanElection(orders);
    append(
        new MetadataRecord.PartitionChanged(
            orders,
            changes.electionOf(orders).electCleanly(state(orders), /* leader= */ 1).orElseThrow()));

    loseLeader(orders, /* elr= */ List.of());

    assertThat(poll()).isEmpty();
  }

  @Test
  void a_clean_election_among_equal_logs_is_not_logged() {
    loseLeader(orders, /* elr= */ REPLICAS);
    poll();
    reportLog(1, /* endOffset= */ 10);
    reportLog(2, /* endOffset= */ 10);

    assertThat(advance(ControllerEffect.Inform.class)).isEmpty();
    assertThat(state(orders).leader()).isEqualTo(1);
  }

  @Test
  void a_clean_election_among_different_logs_is_logged_with_the_replicas_that_were_eligible() {
    loseLeader(orders, /* elr= */ List.of(1));
    poll();
    reportLog(1, /* endOffset= */ 10);
    reportLog(2, /* endOffset= */ 9);

    assertThat(advance(ControllerEffect.Inform.class))
        .extracting(ControllerEffect.Inform::message)
        .singleElement()
        .asString()
        .contains("eligible: [1]");
  }

  private void loseLeader(PartitionId partition, List<Integer> elr) {
    PartitionState before = state(partition);
    append(
        new MetadataRecord.PartitionChanged(
            partition,
            new PartitionState(
                REPLICAS,
                /* isr= */ List.of(),
                elr,
                PartitionState.NO_LEADER,
                before.leaderEpoch() + 1,
                before.partitionEpoch() + 1,
                /* recovering= */ false)));
  }

  private void allowUncleanElections(boolean allowed) {
    append(
        new MetadataRecord.TopicConfigured(
            orders.topicId(),
            Map.of(TopicConfig.UNCLEAN_LEADER_ELECTION, String.valueOf(allowed))));
  }

  private void append(MetadataRecord record) {
    changes.add(record);
    elections.handleRecord(record);
  }

  private void reportLog(int broker, long endOffset) {
    var report =
        new ReplicaLogEnd(
            orders,
            broker,
            controller.brokerEpoch(broker),
            state(orders).partitionEpoch(),
            /* startOffset= */ 0,
            endOffset,
            List.of(new EpochStart(/* epoch= */ 0, /* startOffset= */ 0)));
    elections.handleLogEnd(report, changes.image(), now);
  }

  /** Runs the elections once, and returns the partitions whose log ends were requested. */
  private List<PartitionId> poll() {
    return advance(ControllerEffect.RequestLogEnd.class).stream()
        .map(ControllerEffect.RequestLogEnd::partition)
        .toList();
  }

  /** Runs the elections when the next requests are due, and returns the effects of this type. */
  private <E extends ControllerEffect> List<E> advance(Class<E> type) {
    now += LogEndPoll.RETRY_NANOS;
    List<ControllerEffect> effects = new ArrayList<>();
    elections.advance(changes, now, effects);
    return effects.stream().filter(type::isInstance).map(type::cast).toList();
  }

  private PartitionState state(PartitionId partition) {
    return changes.image().requirePartition(partition);
  }
}
