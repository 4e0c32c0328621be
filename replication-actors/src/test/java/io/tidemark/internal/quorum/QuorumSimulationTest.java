package io.tidemark.internal.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.quorum.QuorumSimulation.Node;
import io.tidemark.internal.quorum.model.QuorumEffect;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.jvm.Seeds;
import java.util.Random;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class QuorumSimulationTest {
  private static final int RUNS = Integer.getInteger("tidemark.quorum.runs", 150);

  /** Printed, so that a run can be repeated. */
  private static final long FIRST = Seeds.fromProperty("tidemark.quorum.seed");

  /** Shows states between two batches that a larger answer would skip. */
  private static final QuorumSettings ONE_BATCH_A_FETCH =
      new QuorumSettings(
          /* electionTimeoutMs= */ 300,
          /* fetchTimeoutMs= */ 500,
          /* requestTimeoutMs= */ 200,
          /* fetchMaxWaitMs= */ 100,
          /* retryBackoffMs= */ 20,
          /* helloIntervalMs= */ 100,
          /* fetchMaxBytes= */ 100,
          /* snapshotIntervalBytes= */ 500,
          /* singleNodeBootstrapDelayMs= */ 0);

  private static final QuorumSettings MANY_SNAPSHOTS =
      new QuorumSettings(
          /* electionTimeoutMs= */ 500,
          /* fetchTimeoutMs= */ 1_000,
          /* requestTimeoutMs= */ 400,
          /* fetchMaxWaitMs= */ 250,
          /* retryBackoffMs= */ 50,
          /* helloIntervalMs= */ 200,
          /* fetchMaxBytes= */ 1 << 10,
          /* snapshotIntervalBytes= */ 1_000,
          /* singleNodeBootstrapDelayMs= */ 0);

  private int snapshotsLoaded;
  private int votersChanged;

  @BeforeAll
  static void print() {
    System.out.printf(
        "QuorumSimulationTest: -Dtidemark.quorum.runs=%s -Dtidemark.quorum.seed=%s%n", RUNS, FIRST);
  }

  @Test
  void three_voters_keep_the_invariants_and_recover_from_random_faults_in_a_few_runs() {
    for (long seed = FIRST; seed < FIRST + RUNS / 10; seed++) {
      simulate(seed, 3);
    }
  }

  @Test
  @Tag("long")
  void three_voters_keep_the_invariants_and_recover_from_random_faults() {
    for (long seed = FIRST; seed < FIRST + RUNS; seed++) {
      simulate(seed, 3);
    }
    assertThat(snapshotsLoaded)
        .as(snapshotsLoaded + " snapshots were loaded")
        .isGreaterThan(RUNS / 10);
    assertThat(votersChanged).as(votersChanged + " voters changed").isGreaterThan(RUNS / 10);
  }

  @Test
  @Tag("long")
  void five_voters_keep_the_invariants_and_recover_from_random_faults() {
    for (long seed = FIRST; seed < FIRST + RUNS / 2; seed++) {
      simulate(seed, 5);
    }
  }

  @Test
  @Tag("long")
  void lagging_members_catch_up_despite_frequent_snapshots_and_leader_changes() {
    for (long seed = FIRST; seed < FIRST + RUNS; seed++) {
      QuorumSettings settings = seed % 2 == 0 ? MANY_SNAPSHOTS : ONE_BATCH_A_FETCH;
      QuorumSimulation simulation =
          new QuorumSimulation(seed, /* voters= */ 3, /* observers= */ 1, settings);
      try {
        lag(simulation, new Random(seed));
        recovers(simulation);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      }
    }
  }

  /** Each round somebody misses records, and the leader changes when it is back. */
  private static void lag(QuorumSimulation simulation, Random random) {
    simulation.maxDelayMs = 20;
    simulation.maxFlushMs = 20;
    simulation.runUntil(5_000, () -> simulation.leader() != null);
    for (int round = 0; round < 12; round++) {
      simulation.isolate(1 + random.nextInt(4));
      for (int i = 0; i < 25; i++) {
        append(simulation);
        simulation.run(random.nextInt(60));
      }
      simulation.heal();
      simulation.run(random.nextInt(300));
      Node leader = simulation.leader();
      if (leader != null) {
        append(simulation);
        simulation.run(random.nextInt(25));
        simulation.crash(leader.id);
        simulation.runUntil(5_000, () -> simulation.leader() != null);
        simulation.run(random.nextInt(500));
        simulation.restart(leader.id);
      }
    }
  }

  private static void append(QuorumSimulation simulation) {
    if (simulation.leader() != null) {
      simulation.append(simulation.leader());
    }
  }

  private void simulate(long seed, int voters) {
    try {
      QuorumSettings settings = seed % 2 == 0 ? MANY_SNAPSHOTS : ONE_BATCH_A_FETCH;
      QuorumSimulation simulation =
          new QuorumSimulation(seed, voters, /* observers= */ 1, settings);
      new QuorumFaultInjector(simulation, new Random(seed), voters, seed % 3 == 0).run();
      recovers(simulation);
      for (Node node : simulation.nodes()) {
        snapshotsLoaded += node.effects(QuorumEffect.SnapshotLoaded.class).size();
        votersChanged += node.effects(QuorumEffect.VotersAppended.class).size();
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("seed " + seed + " with " + voters + " voters: " + e, e);
    }
  }

  private static void recovers(QuorumSimulation simulation) {
    simulation.heal();
    simulation.crashProbability = 0;
    simulation.maxDelayMs = 5;
    simulation.maxFlushMs = 5;
    for (Node node : simulation.nodes()) {
      if (!node.isUp()) {
        simulation.restart(node.id);
      }
    }
    simulation.run(10_000);
    assertTrue(simulation.runUntil(5_000, () -> simulation.leader() != null), "no leader");
    int before = simulation.invariants().committedRecords();
    simulation.append(simulation.leader());
    simulation.run(2_000);
    assertThat(simulation.invariants().committedRecords()).as("no progress").isGreaterThan(before);
    for (Node node : simulation.nodes()) {
      assertThat(node.core.highWatermark())
          .as("member " + node.id + " did not catch up")
          .isEqualTo(simulation.invariants().committedRecords());
    }
  }
}
