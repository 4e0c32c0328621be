package io.tidemark.internal.controller;

import static io.tidemark.internal.controller.ControllerFixture.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.ControllerInput;
import io.tidemark.internal.metadata.BrokerFixtures;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ClockReading;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.BrokerDied;
import io.tidemark.internal.protocol.controller.ControllerRequest.ConfirmSession;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.Heartbeat;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.controller.ControllerResponse.HeartbeatAnswered;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Checks the changes of a broker that has more partitions than fit into one batch. */
class LargeChangeTest {
  private static final int PARTITIONS = 3_000;

  /** A step may add a few records to a batch that is almost full. */
  private static final int MAX_RECORDS = ControllerSettings.DEFAULT.maxBatchRecords() + 2;

  private final ControllerFixture controller = ControllerFixture.withBrokers(1, 2, 3);

  LargeChangeTest() {
    for (String name : List.of("a", "b", "c")) {
      controller.request(new CreateTopic(controller.newTopicId(), name, 1_000, 3, Map.of()));
    }
    controller.batches.clear();
  }

  private long countPartitions(Predicate<PartitionState> condition) {
    return controller.image.partitions().values().stream().filter(condition).count();
  }

  private long countInSyncReplicasOf(int broker) {
    return countPartitions(state -> state.isr().contains(broker));
  }

  private long submitCrashOf(int broker) {
    return controller.submit(
        new BrokerDied(broker, controller.image.requireBroker(broker).incarnation()));
  }

  private void commitAndContinue() {
    controller.send(new ControllerInput.Committed(controller.image.nextOffset()));
    controller.send(new ControllerInput.Tick());
  }

  private void assertBatchesAreBounded() {
    assertThat(controller.batches.stream().map(List::size))
        .hasSizeGreaterThan(1)
        .allMatch(size -> size <= MAX_RECORDS);
  }

  @Test
  void a_broker_whose_session_expires_leaves_all_partitions_in_bounded_batches() {
    controller.run(3 * SECOND, 2, 3);

    assertThat(countPartitions(it -> it.isr().size() == 2 && it.leader() > 1))
        .isEqualTo(PARTITIONS);
    assertBatchesAreBounded();
  }

  @Test
  void the_next_batch_is_written_only_when_the_previous_one_is_committed() {
    controller.holdCommits();
    submitCrashOf(1);

    controller.tick();
    assertThat(controller.batches).hasSize(1);

    commitAndContinue();
    assertThat(controller.batches).hasSize(2);
  }

  @Test
  void other_requests_wait_for_the_end_of_a_change_but_heartbeats_are_answered() {
    controller.holdCommits();
    long crash = submitCrashOf(1);
    long creation = controller.submit(new CreateTopic(new UUID(9, 9), "later", 1, 2, Map.of()));
    commitAndContinue();

    assertThat(controller.heartbeat(2).fenced()).isFalse();
    assertThat(controller.responses).doesNotContainKeys(crash, creation);
    assertThat(controller.image.topicsByName()).doesNotContainKey("later");

    controller.commitAll();
    assertThat(controller.responses.get(crash).error()).isEqualTo(ErrorCode.NONE);
    assertThat(controller.responses.get(creation).error()).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void a_fenced_broker_is_not_unfenced_before_it_has_left_all_partitions() {
    controller.holdCommits();
    submitCrashOf(1);

    controller.heartbeat(1);
    assertThat(controller.image.requireBroker(1).fenced()).isTrue();

    controller.commitAll();
    assertThat(countInSyncReplicasOf(1)).isZero();
    assertThat(controller.heartbeat(1).fenced()).isFalse();
  }

  @Test
  void a_new_controller_completes_a_fencing_and_the_waiting_requests_are_told_to_ask_it() {
    controller.holdCommits();
    long crash = submitCrashOf(1);
    long postponed = submitCrashOf(2);

    controller.failOver();
    controller.commitAll();

    assertThat(controller.responses.get(crash).error()).isEqualTo(ErrorCode.NOT_CONTROLLER);
    assertThat(controller.responses.get(postponed).error()).isEqualTo(ErrorCode.NOT_CONTROLLER);
    assertThat(countPartitions(it -> it.isr().size() == 2 && it.leader() > 1))
        .isEqualTo(PARTITIONS);
    assertBatchesAreBounded();
  }

  @Test
  void a_broker_may_shut_down_only_when_a_new_controller_has_moved_its_last_leadership() {
    var shutdown =
        new Heartbeat(
            1,
            controller.brokerEpoch(1),
            controller.image.nextOffset(),
            /* wantFence= */ false,
            /* wantShutdown= */ true,
            /* loaded= */ List.of(),
            ClockReading.NONE);
    controller.holdCommits();
    long first = controller.submit(shutdown);
    commitAndContinue();
    controller.failOver();
    long second = controller.submit(shutdown);

    controller.commitAll();

    assertThat(((HeartbeatAnswered) controller.responses.get(first)).mayShutdown()).isFalse();
    assertThat(((HeartbeatAnswered) controller.responses.get(second)).mayShutdown()).isFalse();
    assertThat(controller.requestShutdown(1).mayShutdown()).isTrue();
    assertThat(countInSyncReplicasOf(1)).isZero();
    assertBatchesAreBounded();
  }

  @Test
  void a_broker_with_an_unclean_restart_is_registered_only_when_it_is_eligible_nowhere() {
    controller.reportCrash(2);
    controller.reportCrash(1);
    long oldEpoch = controller.brokerEpoch(1);
    controller.holdCommits();
    controller.register(1, /* incarnation= */ 2, /* clean= */ false);

    controller.failOver();
    controller.commitAll();
    assertThat(controller.image.requireBroker(1).epoch()).isEqualTo(oldEpoch);
    assertThat(countPartitions(it -> it.elr().contains(1))).isPositive();

    controller.heartbeat(3);
    controller.register(1, /* incarnation= */ 2, /* clean= */ false);
    assertThat(controller.register(1, 2, false).error()).isEqualTo(ErrorCode.NONE);
    assertThat(countPartitions(it -> it.hasAllCommittedRecords(1))).isZero();
    assertBatchesAreBounded();
  }

  @Test
  void a_report_of_lost_logs_makes_these_replicas_ineligible_and_registers_no_broker() {
    controller.reportCrash(2);
    controller.reportCrash(1);
    List<PartitionId> lost = controller.image.partitionsOf("a");
    RegisterBroker restart =
        BrokerFixtures.registration(
            1, new UUID(1, 2), new UUID(1, 0), null, "host1:1", 0, "", 1 << 20, true, lost);

    ErrorCode error = controller.errorOf(new ControllerRequest.ReportLostLogs(restart));

    assertThat(error).isEqualTo(ErrorCode.NONE);
    assertThat(controller.image.requireBroker(1).epoch()).isEqualTo(controller.brokerEpoch(1));
    assertThat(lost).noneMatch(partition -> controller.state(partition).elr().contains(1));
    assertThat(countPartitions(it -> it.elr().contains(1))).isEqualTo(PARTITIONS - lost.size());
  }

  @Test
  void a_degraded_broker_gives_up_its_leaderships_in_bounded_batches() {
    controller.request(new ControllerRequest.StepAside(1, controller.brokerEpoch(1), false));

    assertThat(countPartitions(state -> state.leader() == 1)).isZero();
    assertBatchesAreBounded();
  }

  @Test
  void the_elections_after_an_outage_of_all_brokers_are_written_in_bounded_batches() {
    controller.run(4 * SECOND);
    for (int id = 1; id <= 3; id++) {
      controller.register(id, /* incarnation= */ 2, /* clean= */ true);
      controller.restartCleanly(id, /* incarnation= */ 2);
    }
    // The third replica never reports its log, so the waits of all partitions end together.
    controller.setLogEnd(1, /* lastEpoch= */ 0, /* endOffset= */ 10);
    controller.setLogEnd(2, /* lastEpoch= */ 0, /* endOffset= */ 10);

    controller.run(3 * SECOND, 1, 2, 3);

    assertThat(countPartitions(state -> state.leader() > 0)).isEqualTo(PARTITIONS);
    assertBatchesAreBounded();
  }

  @Test
  void no_request_gives_a_partition_more_replicas_than_its_description_has_room_for() {
    IntStream.rangeClosed(4, 11).forEach(controller::start);
    List<Integer> eleven = List.copyOf(controller.image.brokers().keySet());
    var topic = new CreateTopic(new UUID(9, 9), "wide", 1, 10, Map.of());

    assertThat(
            List.of(
                topic.withReplicas(11, 0),
                topic.withWantedReplicas(11),
                new ControllerRequest.AlterPartitionReassignment("a", 0, eleven)))
        .map(controller::errorOf)
        .containsOnly(ErrorCode.INVALID_REPLICATION_FACTOR);
    assertThat(controller.errorOf(topic)).isEqualTo(ErrorCode.NONE);
  }

  @Test
  void a_paused_process_gets_no_lease_while_one_with_another_directory_replaces_it() {
    controller.withAkkaClusterOf(1, 2, 3).run(3 * SECOND, 1, 2, 3);
    UUID paused = controller.image.requireBroker(1).incarnation();
    // The session expires between two ticks, so the broker is not fenced yet.
    controller.run(19 * SECOND / 10, 2, 3);
    controller.now += 15 * SECOND / 100;
    controller.holdCommits();

    controller.submit(ControllerFixture.registration(1, 2, true, 99));
    long lease = controller.submit(new ConfirmSession(1, paused));
    controller.commitAll();

    assertThat(controller.image.requireBroker(1).incarnation()).isNotEqualTo(paused);
    assertThat(controller.responses.get(lease).error()).isEqualTo(ErrorCode.STALE_BROKER_EPOCH);
  }

  @Test
  void a_fenced_broker_leaves_all_partitions_even_if_a_later_step_throws() {
    List<Throwable> faults = new ArrayList<>();
    controller.onFault = faults::add;
    String oversizedRack = "x".repeat(200_000);
    // With a batch that is not full, the rollback also takes back some elections.
    controller.request(new CreateTopic(controller.newTopicId(), "d", 200, 3, Map.of()));

    controller.request(
        BrokerFixtures.registration(
            1,
            new UUID(1, 2),
            new UUID(1, 0),
            null,
            "host1:1",
            0,
            oversizedRack,
            1 << 20,
            false,
            List.of()));
    controller.run(SECOND, 2, 3);

    assertThat(faults).hasSize(1);
    assertThat(countInSyncReplicasOf(1)).isZero();
  }
}
