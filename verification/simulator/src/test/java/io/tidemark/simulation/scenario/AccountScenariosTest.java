package io.tidemark.simulation.scenario;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.SCENARIO_MAKES_PROGRESS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.jvm.Seeds;
import io.tidemark.simulation.BackupChecker;
import io.tidemark.simulation.RestoredCluster;
import io.tidemark.simulation.SimulatedNode;
import io.tidemark.simulation.Simulation;
import io.tidemark.simulation.model.AccountPosting.Verb;
import io.tidemark.simulation.plan.SimulationProfile;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests state machines' lists and timers across scripted failovers, backups and restores, using
 * bank accounts on three simulated nodes. After every step, the simulator checks that the lists
 * match the balances, and that no timer was lost or has fired twice.
 */
class AccountScenariosTest {
  private static final String ACCOUNT = "a0";

  private Simulation sim;

  private void start(long seed) {
    sim = Simulation.of(seed, SimulationProfile.SCRIPTED_LIST_BACKUPS);
    sim.nodes().forEach(SimulatedNode::start);
    sim.clients.start();
    sim.faults.heal();
    postAndAwait(Verb.DEPOSIT);
    sim.accounts.checkAfterRecovery();
  }

  private void postAndAwait(Verb verb) {
    sim.accounts.await(sim.accounts.client().post(verb, ACCOUNT));
  }

  private void runUntil(BooleanSupplier condition) {
    sim.await(
        SCENARIO_MAKES_PROGRESS, () -> condition.getAsBoolean() ? null : "it does not get there");
  }

  private void runForMillis(long millis) {
    long end = sim.now + millis * MS;
    runUntil(() -> sim.now >= end);
  }

  private SimulatedNode leader() {
    return sim.node(sim.invariants.image().partition(sim.accounts.partitionOf(ACCOUNT)).leader());
  }

  private void restartLeader() {
    SimulatedNode old = leader();
    old.crash();
    runUntil(() -> leader() != old);
    old.start();
  }

  /** The withdrawal brings the account back to 0, which deletes its state machine. */
  @Test
  void a_deleted_state_machine_leaves_its_list_when_the_leader_crashes_right_after_the_commit() {
    start(/* seed= */ 1);

    postAndAwait(Verb.WITHDRAW);
    restartLeader();

    sim.accounts.checkAfterRecovery();
  }

  @Test
  @Tag("long")
  void backups_taken_under_load_restore_the_balances_the_lists_and_the_pending_timers() {
    long seed = Seeds.fromProperty("tidemark.backups.seed");
    System.out.println("tidemark.backups.seed=" + seed);
    start(seed);

    int restoredTimers = 0;
    for (int i = 0; i < 20; i++) {
      Simulation restored = sim.restoring(nextBackup());
      restored.begin();
      restoredTimers += restored.accounts.pendingTimers().size();
      restored.accounts.checkAfterRecovery();
    }

    assertThat(restoredTimers).isGreaterThanOrEqualTo(20);
    sim.accounts.checkAfterRecovery();
  }

  @Test
  @Tag("long")
  void timers_do_not_fire_until_the_restore_is_finished() {
    start(/* seed= */ 1);

    continueFromBackup();

    assertThat(sim.accounts.pendingTimers()).isNotEmpty();
    sim.accounts.checkAfterRecovery();
  }

  @Test
  @Tag("long")
  void commands_and_timers_run_after_repeated_failovers_and_two_successive_restores() {
    start(/* seed= */ 1);
    for (int restores = 0; restores < 2; restores++) {
      for (int i = 0; i < 3; i++) {
        restartLeader();
        sim.accounts.checkAfterRecovery();
      }
      sim.accounts.probe();
      continueFromBackup();
      sim.accounts.probe();
    }
  }

  /** The leaders resume by themselves when the request to resume is late. */
  @Test
  void a_backup_is_taken_again_if_a_partition_commits_records_during_the_pause() {
    start(/* seed= */ 1);
    sim.network.hold(BackupRequest.ResumeCommits.class::isInstance);
    runUntil(() -> !sim.network.held.isEmpty());

    postAndAwait(Verb.DEPOSIT);
    sim.network.release();

    assertThat(nextBackup().manifest().partitions()).isNotEmpty();
  }

  private void continueFromBackup() {
    sim = sim.restoring(nextBackup());
    sim.begin();
  }

  /**
   * Keeps sending requests until a new backup exists, and returns that backup. The requests include
   * overlapping timers, so that the backup has a timer that is about to fire.
   */
  private RestoredCluster nextBackup() {
    sim.accounts.await(sim.accounts.client().scheduleInterest(ACCOUNT, 100));
    long fromMs = sim.now / MS;
    List<RestoredCluster> found = new ArrayList<>();
    runUntil(
        () -> {
          sim.accounts.client().scheduleInterest(ACCOUNT, 100);
          sim.accounts.client().sendRandomRequest(sim.random);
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
}
