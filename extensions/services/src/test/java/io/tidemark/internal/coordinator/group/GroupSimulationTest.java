package io.tidemark.internal.coordinator.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.jvm.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Groups under hostile conditions. {@code -Dtidemark.group.seed} and {@code -Dtidemark.group.runs}
 * choose others.
 */
@Tag("long")
class GroupSimulationTest {
  private static final long FIRST_SEED = Long.getLong("tidemark.group.seed", 1);
  private static final int RUNS = Integer.getInteger("tidemark.group.runs", 150);

  private static void run(long seed, Map<String, Long> coverage) {
    try {
      GroupSimulation.run(seed, coverage);
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("-Dtidemark.group.seed=" + seed + ": " + e, e);
    }
  }

  @Test
  void groups_keep_their_invariants_and_stabilize() {
    Map<String, Long> coverage = new TreeMap<>();
    for (long seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++) {
      run(seed, coverage);
    }

    List<String> unseen =
        new ArrayList<>(
            List.of(
                "started",
                "revoked",
                "lost",
                "generation",
                "records-cut",
                "append-refused",
                "append-of-older-epoch",
                "record-of-older-epoch",
                "coordinator-restarted",
                "expired",
                "log-start-advanced",
                "offsets-compared",
                "other-expired",
                "unclean-election",
                "position-truncated",
                "lone-commit-NONE",
                "lone-commit-REQUEST_TIMED_OUT",
                "Heartbeat-ILLEGAL_GENERATION",
                "Heartbeat-UNKNOWN_MEMBER_ID",
                "Heartbeat-COORDINATOR_LOAD_IN_PROGRESS",
                "Heartbeat-NOT_COORDINATOR",
                "CommitOffsets-NONE",
                "CommitOffsets-ILLEGAL_GENERATION",
                "CommitOffsets-UNKNOWN_MEMBER_ID",
                "Leave-NONE",
                "became-mixed",
                "no-longer-mixed",
                "static-restart",
                "static-twice",
                "moved-at-rest",
                "transaction-committed",
                "transaction-aborted",
                "expelled-UNKNOWN_MEMBER_ID",
                "expelled-FENCED_INSTANCE_ID",
                "CommitInTransaction-ILLEGAL_GENERATION",
                "CommitInTransaction-UNKNOWN_MEMBER_ID",
                "ConsumerHeartbeat-UNRELEASED_INSTANCE_ID",
                "SyncGroup-REBALANCE_IN_PROGRESS",
                "RemoveMember-NONE"));
    unseen.removeAll(coverage.keySet());
    // The rarest case occurs about once in 150 runs.
    for (int more = 0; RUNS >= 150 && !unseen.isEmpty() && more < 1_000; more++) {
      run(FIRST_SEED + RUNS + more, coverage);
      unseen.removeAll(coverage.keySet());
    }
    assertEquals(List.of(), RUNS < 150 ? List.of() : unseen, coverage::toString);
  }

  @Test
  void groups_keep_their_invariants_with_random_seeds() {
    long first = Seeds.ofThisRun();
    for (long seed = first; seed < first + RUNS; seed++) {
      run(seed, new TreeMap<>());
    }
  }
}
