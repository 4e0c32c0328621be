package io.tidemark.internal.controller.partition;

import static io.tidemark.internal.protocol.metadata.PartitionState.NO_LEADER;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.controller.ControllerFixture;
import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.ElectLeader;
import io.tidemark.internal.protocol.controller.ControllerRequest.ReportReplicas;
import io.tidemark.internal.protocol.controller.ControllerResponse.BrokerRegistered;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the controller elects leaders after all in-sync replicas have failed together. */
class OutageElectionTest {
  private static final long SESSION_TIMEOUT = ControllerSettings.DEFAULT.sessionTimeout().toNanos();
  private static final long EXTENDED_WAIT = LogComparisonElections.EXTENDED_WAIT_NANOS;
  private static final long MOMENT = SESSION_TIMEOUT / 8;
  private static final long COMMITTED_END = 150;

  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);
  private final PartitionId orders = createTopic("orders", Map.of());
  private final PartitionId minIsrOne =
      createTopic("min-isr-one", Map.of(TopicConfig.MIN_INSYNC_REPLICAS, "1"));
  private int incarnation = 1;

  @ParameterizedTest
  @CsvSource({"1,2,3", "1,3,2", "2,1,3", "2,3,1", "3,1,2", "3,2,1"})
  void a_replica_that_lost_its_last_write_is_not_elected_whatever_the_order_of_a_quick_restart(
      int first, int second, int third) {
    loseLastWriteOn(1);
    reportIntactLogs(2, 3);
    controller.failOver();
    long outageAt = controller.now;

    restart(first, second, third);
    controller.tick();

    assertThat(controller.state(orders).isr()).containsExactly(2);
    assertThat(controller.state(minIsrOne).isr()).containsExactly(2);
    assertThat(controller.state(orders).uncleanEpoch()).isZero();
    assertThat(controller.now - outageAt).isLessThan(SESSION_TIMEOUT / 2);
  }

  @Test
  void the_only_elr_member_loses_the_election_to_a_replica_whose_log_extends_its_log() {
    List.of(3, 2, 1).forEach(controller::reportCrash);
    assertThat(controller.state(minIsrOne).elr()).containsExactly(1);
    loseLastWriteOn(1);
    reportIntactLogs(2, 3);

    restart(1, 2, 3);
    controller.tick();

    assertThat(leaderOf(minIsrOne)).isEqualTo(2);
    assertThat(controller.state(minIsrOne).uncleanEpoch()).isZero();
  }

  @Test
  void two_returning_replicas_elect_a_leader_after_a_session_timeout_even_with_a_min_isr_of_one() {
    loseLastWriteOn(1);
    reportIntactLogs(2);
    controller.failOver();

    restart(1, 2);
    controller.run(SESSION_TIMEOUT - MOMENT, 1, 2);
    assertThat(leaderOf(minIsrOne)).isEqualTo(NO_LEADER);
    controller.run(2 * MOMENT, 1, 2);

    assertThat(leaderOf(orders)).isEqualTo(2);
    assertThat(leaderOf(minIsrOne)).isEqualTo(2);
    assertThat(controller.warnings).isEmpty();
  }

  @Test
  void a_single_returning_replica_is_elected_only_after_the_extended_wait() {
    reportIntactLogs(1);
    controller.failOver();

    restart(1);
    controller.run(EXTENDED_WAIT - MOMENT, 1);
    assertThat(leaderOf(orders)).isEqualTo(NO_LEADER);
    controller.run(2 * MOMENT, 1);

    assertThat(leaderOf(orders)).isEqualTo(1);
  }

  @Test
  void a_provisional_leader_that_lost_a_write_is_replaced_when_an_intact_replica_returns() {
    loseLastWriteOn(1);
    controller.failOver();
    restart(1);
    controller.run(EXTENDED_WAIT + MOMENT, 1);
    assertThat(leaderOf(orders)).isEqualTo(1);
    controller.startEpoch(1, controller.state(orders).leaderEpoch());
    controller.failOver();
    reportIntactLogs(2);

    restart(2);
    assertThat(leaderOf(orders)).isEqualTo(NO_LEADER);
    controller.run(SESSION_TIMEOUT + MOMENT, 1, 2);

    assertThat(leaderOf(orders)).isEqualTo(2);
    assertThat(controller.state(orders).uncleanEpoch()).isZero();
  }

  @Test
  void a_running_eligible_replica_is_awaited_for_as_long_as_it_takes_to_report_its_log() {
    loseLastWriteOn(1);
    controller.failOver();
    restart(1, 2);

    controller.run(3 * EXTENDED_WAIT, 1, 2);
    assertThat(leaderOf(orders)).isEqualTo(NO_LEADER);
    assertThat(leaderOf(minIsrOne)).isEqualTo(1);
    reportIntactLogs(2);
    controller.run(SESSION_TIMEOUT + 2 * MOMENT, 1, 2);

    assertThat(leaderOf(orders)).isEqualTo(2);
  }

  @Test
  void a_long_wait_for_a_running_replica_is_logged_once_with_its_node() {
    reportIntactLogs(1);
    controller.failOver();
    restart(1, 2);

    controller.run(EXTENDED_WAIT - SESSION_TIMEOUT, 1, 2);
    assertThat(controller.warnings).isEmpty();
    controller.run(2 * EXTENDED_WAIT, 1, 2);

    assertThat(controller.warnings)
        .filteredOn(it -> it.contains("the running nodes [2] have not reported"))
        .singleElement()
        .asString()
        .contains("orders");
  }

  @Test
  void the_wait_for_a_silent_replica_ends_when_its_node_stops() {
    reportIntactLogs(1);
    controller.failOver();
    restart(1, 2);
    controller.run(2 * EXTENDED_WAIT, 1, 2);

    controller.run(SESSION_TIMEOUT + MOMENT, 1);

    assertThat(leaderOf(orders)).isEqualTo(1);
  }

  @Test
  void a_provisional_leader_is_replaced_when_an_intact_replica_is_unfenced_without_a_restart() {
    loseLastWriteOn(1);
    controller.failOver();
    restart(1, 2);
    controller.run(EXTENDED_WAIT + MOMENT, 1);
    assertThat(leaderOf(orders)).isEqualTo(1);
    reportIntactLogs(2);

    controller.run(SESSION_TIMEOUT + MOMENT, 1, 2);

    assertThat(leaderOf(orders)).isEqualTo(2);
  }

  @Test
  void a_provisional_leader_is_replaced_when_an_intact_replica_comes_online_again() {
    loseLastWriteOn(1);
    controller.failOver();
    restart(1, 2);
    long brokerEpoch = controller.brokerEpoch(2);
    controller.request(new ReportReplicas(2, brokerEpoch, List.of(orders), List.of(), List.of()));
    controller.run(EXTENDED_WAIT + MOMENT, 1, 2);
    assertThat(leaderOf(orders)).isEqualTo(1);
    reportIntactLogs(2);

    controller.request(new ReportReplicas(2, brokerEpoch, List.of(), List.of(), List.of(orders)));
    controller.run(SESSION_TIMEOUT + MOMENT, 1, 2);

    assertThat(leaderOf(orders)).isEqualTo(2);
  }

  @Test
  void a_returning_replica_triggers_no_new_election_once_the_isr_has_reached_min_isr() {
    reportIntactLogs(1, 2);
    controller.failOver();
    restart(1, 2);
    controller.run(SESSION_TIMEOUT + MOMENT, 1, 2);
    controller.proposeIsr(orders, List.of(1, 2));
    controller.reportCrash(2);

    restart(3);

    assertThat(leaderOf(orders)).isEqualTo(1);
    assertThat(leaderOf(minIsrOne)).isEqualTo(1);
  }

  @Test
  void an_outdated_log_does_not_shorten_the_wait_for_a_second_eligible_replica() {
    List.of(3, 2, 1).forEach(controller::reportCrash);
    loseLastWriteOn(1);
    controller.setLogEnd(3, /* lastEpoch= */ 0, COMMITTED_END / 2);
    restart(1, 3);
    controller.run(EXTENDED_WAIT / 2, 1, 3);

    restart(2);
    reportIntactLogs(2);
    controller.run(2 * MOMENT, 1, 2, 3);

    assertThat(leaderOf(orders)).isEqualTo(2);
  }

  @Test
  void replicas_whose_sessions_expire_one_after_another_all_remain_eligible() {
    controller.run(MOMENT, 2, 3);
    controller.run(MOMENT, 3);

    controller.run(SESSION_TIMEOUT + MOMENT);

    assertThat(controller.state(minIsrOne).elr()).containsExactly(1, 2, 3);
  }

  @Test
  void an_ordinary_failover_neither_waits_nor_requests_log_ends() {
    controller.run(SESSION_TIMEOUT + 1, 2, 3);
    assertThat(leaderOf(orders)).isEqualTo(2);

    controller.restartCleanly(2, ++incarnation);

    assertThat(leaderOf(orders)).isEqualTo(3);
    assertThat(controller.logEndRequests).isEmpty();
  }

  @Test
  void a_new_controller_accepts_a_restarted_broker_only_after_a_heartbeat_from_another_replica() {
    controller.failOver();
    assertThat(controller.register(1, ++incarnation, /* clean= */ true))
        .isNotInstanceOf(BrokerRegistered.class);

    controller.heartbeat(2);

    assertThat(controller.register(1, incarnation, /* clean= */ true))
        .isInstanceOf(BrokerRegistered.class);
    assertThat(leaderOf(orders)).isEqualTo(2);
  }

  @Test
  void
      after_an_unclean_restart_of_all_replicas_the_longest_log_is_elected_once_all_have_reported() {
    loseLastWriteOn(1);
    loseLastWriteOn(2);
    controller.failOver();
    restart(/* clean= */ false, 1, 2);
    controller.run(2 * EXTENDED_WAIT, 1, 2);
    restart(/* clean= */ false, 3);
    controller.failOver();
    controller.run(2 * EXTENDED_WAIT, 1, 2, 3);
    assertThat(leaderOf(orders)).isEqualTo(NO_LEADER);
    assertThat(controller.image.isLost(orders)).isFalse();

    reportIntactLogs(3);
    controller.run(2 * MOMENT, 1, 2, 3);

    assertThat(leaderOf(orders)).isEqualTo(3);
    assertThat(controller.state(orders).recovering()).isTrue();
    assertThat(controller.warnings)
        .hasSize(2)
        .allMatch(warning -> warning.contains("recent records may be lost"));
  }

  @Test
  void
      after_an_unclean_restart_of_all_replicas_a_replica_with_a_new_directory_prevents_the_election() {
    reportIntactLogs(1, 2);
    controller.setLogEnd(3, /* lastEpoch= */ -1, /* endOffset= */ 0);
    controller.failOver();
    restart(/* clean= */ false, 1, 2);

    controller.register(3, incarnation, /* clean= */ true, /* directory= */ 33);
    controller.run(2 * EXTENDED_WAIT, 1, 2, 3);

    assertThat(leaderOf(orders)).isEqualTo(NO_LEADER);
    assertThat(controller.image.isLost(orders)).isTrue();
  }

  @Test
  void no_election_is_unclean_while_an_eligible_replica_is_live_but_has_not_responded() {
    PartitionId unclean =
        createTopic("unclean", Map.of(TopicConfig.UNCLEAN_LEADER_ELECTION, "true"));
    List.of(3, 2, 1).forEach(controller::reportCrash);
    loseLastWriteOn(3);
    restart(2, 3);

    controller.request(new ElectLeader("orders", 0, /* unclean= */ true));
    controller.run(2 * EXTENDED_WAIT, 2, 3);

    assertThat(leaderOf(orders)).isEqualTo(NO_LEADER);
    assertThat(leaderOf(unclean)).isEqualTo(NO_LEADER);
  }

  @Test
  void elections_of_many_partitions_wait_for_a_missing_replica_concurrently() {
    int partitions = 3 * LogComparisonElections.MAX_POLLS_PER_TICK;
    controller.request(new CreateTopic(controller.newTopicId(), "wide", partitions, 3, Map.of()));
    reportIntactLogs(1, 2);
    controller.failOver();

    restart(1, 2);
    controller.run(SESSION_TIMEOUT + 2 * MOMENT, 1, 2);

    assertThat(controller.image.partitionsOf("wide"))
        .hasSize(partitions)
        .allMatch(partition -> leaderOf(partition) != NO_LEADER);
  }

  /** Creates a topic with one partition, which broker 1 leads. */
  private PartitionId createTopic(String name, Map<String, String> configs) {
    PartitionId partition = new PartitionId(controller.newTopicId(), 0);
    controller.request(
        new CreateTopic(
            partition.topicId(),
            name,
            /* partitions= */ 1,
            /* replicationFactor= */ 3,
            configs,
            List.of(List.of(1, 2, 3)),
            /* validateOnly= */ false,
            /* wantedReplicas= */ 0));
    return partition;
  }

  private int leaderOf(PartitionId partition) {
    return controller.state(partition).leader();
  }

  private void reportIntactLogs(int... brokers) {
    IntStream.of(brokers)
        .forEach(id -> controller.setLogEnd(id, /* lastEpoch= */ 0, COMMITTED_END));
  }

  private void loseLastWriteOn(int broker) {
    controller.setLogEnd(broker, /* lastEpoch= */ 0, COMMITTED_END - 1);
  }

  private void restart(int... brokers) {
    restart(/* clean= */ true, brokers);
  }

  /** Starts new processes, which repeat their registrations until all are in service. */
  private void restart(boolean clean, int... brokers) {
    incarnation++;
    long deadline = controller.now + 2 * SESSION_TIMEOUT;
    int registered = 0;
    while (registered < brokers.length) {
      assertThat(controller.now).isLessThan(deadline);
      controller.run(MOMENT);
      registered = 0;
      for (int id : brokers) {
        if (controller.register(id, incarnation, clean) instanceof BrokerRegistered) {
          controller.heartbeat(id);
          registered++;
        }
      }
    }
  }
}
