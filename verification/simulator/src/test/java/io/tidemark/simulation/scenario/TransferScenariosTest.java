package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.SimulatedClients.ANY_LEADER_EPOCH;
import static io.tidemark.simulation.SimulatedNetwork.CLIENT_ENDPOINT;
import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.SCENARIO_MAKES_PROGRESS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionRequest.DeliverMessages;
import io.tidemark.machines.internal.core.messaging.SimMachines;
import io.tidemark.simulation.AccountLogChecker;
import io.tidemark.simulation.AccountMachine;
import io.tidemark.simulation.BackupChecker;
import io.tidemark.simulation.CompactionChecker;
import io.tidemark.simulation.RestoredCluster;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.TransferClient;
import io.tidemark.simulation.model.AccountPosting;
import io.tidemark.simulation.model.AccountPosting.Verb;
import io.tidemark.simulation.plan.SimulationProfile;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests state machines' messages and external calls across scripted failovers and restores, using
 * bank accounts on three simulated nodes. After every step, the simulator checks that no message
 * was lost, repeated or reordered.
 */
class TransferScenariosTest {
  private static final String FROM = "c0";
  private static final String TO = "s0";

  private Simulation sim;
  private TransferClient client;

  private void start(long seed, SimulationProfile profile) {
    sim = Simulation.of(seed, profile);
    sim.nodes().forEach(SimulatedNode::start);
    sim.clients.start();
    sim.faults.heal();
    client = sim.transfers.client();
    sim.transfers.await(client.post(Verb.PAY, TO, FROM).then(Verb.RECEIPT));
    sim.transfers.checkAfterRecovery();
  }

  private void runUntil(BooleanSupplier condition) {
    sim.await(
        SCENARIO_MAKES_PROGRESS, () -> condition.getAsBoolean() ? null : "it does not get there");
  }

  private void runForMillis(long millis) {
    long end = sim.now + millis * MS;
    runUntil(() -> sim.now >= end);
  }

  private SimulatedNode receiver() {
    return leaderOf(TO);
  }

  private SimulatedNode leaderOf(String id) {
    return sim.node(sim.invariants.image().partition(sim.transfers.partitionOf(id)).leader());
  }

  private static boolean isDelivery(Object message) {
    return message instanceof DeliverMessages;
  }

  private void restartReceiver() {
    SimulatedNode old = receiver();
    old.crash();
    runUntil(() -> receiver() != old);
    old.start();
  }

  /** The gift brings its account back to 0, which deletes the receiving state machine. */
  @Test
  void
      a_message_is_applied_once_when_it_deletes_its_receiver_and_the_leader_crashes_right_after_the_commit() {
    start(/* seed= */ 1, SimulationProfile.SCRIPTED_TRANSFERS);
    sim.transfers.await(client.post(Verb.GIVE, FROM, TO).atOther(Verb.GIFT));

    restartReceiver();

    sim.transfers.checkAfterRecovery();
  }

  @ParameterizedTest
  @ValueSource(strings = {FROM, TO})
  void a_leader_crash_delays_a_messages_result_at_most_a_second_longer_than_a_client_command(
      String victim) {
    start(/* seed= */ 1, SimulationProfile.SCRIPTED_TRANSFERS);
    AccountPosting payment = client.post(Verb.PAY, FROM, TO);
    sim.transfers.await(payment);

    leaderOf(victim).crash();
    sim.transfers.await(client.post(Verb.CHARGE, victim, "card"));
    long commandAt = sim.now;
    sim.transfers.await(payment.then(Verb.RECEIPT));

    assertThat(sim.now - commandAt)
        .as((sim.now - commandAt) / MS + " ms longer")
        .isLessThanOrEqualTo(1_000 * MS);
  }

  @Test
  void a_reelected_leader_applies_a_redelivered_message_whose_first_append_was_lost() {
    start(/* seed= */ 1, SimulationProfile.SCRIPTED_TRANSFERS);
    PartitionId partition = sim.transfers.partitionOf(TO);
    SimulatedNode old = receiver();
    sim.network.hold(
        it -> it instanceof ProduceRequest append && append.partition().equals(partition));
    client.post(Verb.GIVE, FROM, TO);
    runUntil(() -> !sim.network.held.isEmpty());

    sim.network.hold(TransferScenariosTest::isDelivery);
    sim.network.isolate(old.id, 2_000 * MS);
    runUntil(() -> receiver() != old);
    runUntil(() -> receiver() == old);
    sim.network.held.clear();
    sim.network.release();

    sim.transfers.checkAfterRecovery();
  }

  @Test
  @Tag("long")
  void
      backups_taken_during_transfers_restore_the_correct_total_and_messages_from_the_old_cluster_are_rejected() {
    long seed = Long.getLong("tidemark.backups.seed", System.nanoTime());
    System.out.println("tidemark.backups.seed=" + seed);
    start(seed, SimulationProfile.SCRIPTED_TRANSFER_BACKUPS);
    List<SessionRequest> deliveries = new ArrayList<>();
    sim.network.hold(it -> isDelivery(it) && !deliveries.add((SessionRequest) it));
    int underWay = 0;

    for (int i = 0; i < 20; i++) {
      Simulation restored = sim.restoring(nextBackup());
      restored.begin();
      underWay += restored.transfers.history().pendingWork().size();
      restored.transfers.checkAfterRecovery();
      assertRejected(restored, deliveries.get(deliveries.size() - 1));
    }

    assertThat(underWay).as("work under way: " + underWay).isGreaterThanOrEqualTo(20);
    sim.transfers.checkAfterRecovery();
  }

  @Test
  void a_running_external_call_is_not_repeated_when_leadership_returns_to_a_restarted_node() {
    start(/* seed= */ 1, SimulationProfile.SCRIPTED_TRANSFERS);
    sim.transfers.serviceNanos = 20_000 * MS;
    SimulatedNode preferred = receiver();
    preferred.crash();
    runUntil(() -> receiver() != preferred);
    AccountPosting charge = client.post(Verb.CHARGE, TO, "card");
    runUntil(() -> sim.transfers.attempts == 1);

    preferred.start();
    runUntil(() -> receiver() == preferred);
    assertThat(sim.transfers.history().pendingWork()).contains(charge);
    sim.transfers.await(charge.then(Verb.CHARGED));

    assertEquals(1, sim.transfers.attempts);
  }

  @Test
  @Tag("long")
  void external_calls_do_not_start_until_the_restore_is_finished() {
    start(/* seed= */ 1, SimulationProfile.SCRIPTED_TRANSFER_BACKUPS);
    sim.transfers.serviceResponds = false;
    sim.transfers.await(client.post(Verb.CHARGE, FROM, "card"));
    continueFromBackup();

    sim.transfers.checkAfterRecovery();
  }

  @Test
  @Tag("long")
  void new_messages_are_delivered_after_repeated_failovers_and_two_successive_restores() {
    start(/* seed= */ 1, SimulationProfile.SCRIPTED_TRANSFER_BACKUPS);
    for (int restores = 0; restores < 2; restores++) {
      for (int i = 0; i < 3; i++) {
        restartReceiver();
        sim.transfers.checkAfterRecovery();
      }
      sim.transfers.probe();
      continueFromBackup();
      sim.transfers.probe();
    }
  }

  /** The leaders resume by themselves when the request to resume is late. */
  @Test
  void a_backup_is_taken_again_if_a_partition_commits_records_during_the_pause() {
    start(/* seed= */ 1, SimulationProfile.SCRIPTED_TRANSFER_BACKUPS);
    sim.network.hold(BackupRequest.ResumeCommits.class::isInstance);
    runUntil(() -> !sim.network.held.isEmpty());
    sim.transfers.await(client.post(Verb.GIVE, FROM, TO));

    sim.network.release();

    assertThat(nextBackup().manifest().partitions()).isNotEmpty();
  }

  private void continueFromBackup() {
    sim = sim.restoring(nextBackup());
    sim.begin();
  }

  /** Keeps sending transfers until a new backup exists, and returns that backup. */
  private RestoredCluster nextBackup() {
    long fromMs = sim.now / MS;
    List<RestoredCluster> found = new ArrayList<>();
    runUntil(
        () -> {
          sim.transfers.client().sendRandomRequest(sim.random);
          runForMillis(25);
          sim.backups.retainedBackups().stream()
              .filter(
                  it -> BackupChecker.trueTimeOf(it) > fromMs && sim.backups.momentOf(it) != null)
              .map(it -> RestoredCluster.of(sim, it))
              .filter(Objects::nonNull)
              .forEach(found::add);
          return !found.isEmpty();
        });
    return found.get(0);
  }

  private static void assertRejected(Simulation restored, SessionRequest delivery) {
    List<ErrorCode> errors = new ArrayList<>();
    while (!errors.contains(ErrorCode.INVALID_REQUEST)) {
      int before = errors.size();
      int leader = restored.invariants.image().partition(delivery.partition()).leader();
      restored.sendToReplica(CLIENT_ENDPOINT, leader, delivery, it -> errors.add(it.error()));
      restored.await(SCENARIO_MAKES_PROGRESS, () -> errors.size() == before ? "no answer" : null);
      assertThat(errors).doesNotContain(ErrorCode.NONE);
      assertThat(errors.size()).as(errors.toString()).isLessThan(1_000);
    }
  }

  @Test
  @Tag("long")
  void heap_usage_and_compacted_log_size_do_not_grow_with_the_number_of_delivered_messages() {
    start(/* seed= */ 1, SimulationProfile.SCRIPTED_TRANSFERS);

    assertEquals(sizesAfter(1), sizesAfter(8));
  }

  /**
   * Runs rounds in which every account pays every account. Returns each standby's heap usage, and
   * the number of messaging records in each compacted log.
   */
  private List<Long> sizesAfter(int rounds) {
    for (int i = 0; i < rounds; i++) {
      AccountMachine.IDS.forEach(
          id -> AccountMachine.IDS.forEach(to -> client.post(Verb.PAY, id, to)));
      sim.transfers.checkAfterRecovery();
    }
    runForMillis(1_200);
    List<Long> sizes = new ArrayList<>();
    for (AccountLogChecker log : sim.transfers.history().logs) {
      for (SimulatedNode node : sim.nodes()) {
        MemoryBudget heap = node.broker().standby(log.partition).memory;
        sizes.add(
            heap.usedBytesByOwner(MemoryCategory.TIMERS).values().stream()
                .reduce(heap.usedBytes(MemoryCategory.WRITES), Long::sum));
      }
      sizes.add(recordsOfMessages(log.partition));
    }
    return sizes;
  }

  private long recordsOfMessages(PartitionId partition) {
    List<ReplicaResponse> responses = new ArrayList<>();
    sim.sendToReplica(
        CLIENT_ENDPOINT, 1, new CompactRequest(partition, ANY_LEADER_EPOCH), responses::add);
    runUntil(() -> !responses.isEmpty());
    return CompactionChecker.servedBy(sim.node(1).log(partition)).stream()
        .flatMap(it -> it.records().stream())
        .filter(
            it ->
                SimMachines.isMessage(it)
                    || SimMachines.isAcceptedIdKey(it.key())
                    || SimMachines.acknowledgedType(it) != null)
        .count();
  }
}
