package io.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.simulation.Options.Task;
import io.tidemark.simulation.Simulation.FaultFilter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

@Tag("long")
class SimulationTest {
  private static final int HOSTILE_SEEDS = Integer.getInteger("simulation.seeds", 150);
  private static final int MUTANT_SEEDS = 500;

  @Test
  void hostile_seeds_violate_nothing_and_meet_every_fault() {
    Coverage coverage = new Coverage();
    coverage.expect(ExpectedCoverage.of(Profile.HOSTILE));
    for (long seed = 1; seed <= HOSTILE_SEEDS; seed++) {
      isWell(run(seed, Profile.HOSTILE, Mutant.NONE, coverage));
    }

    for (Fault.Kind fault : Fault.Kind.values()) {
      assertTrue(
          fault.needsCompaction()
              || fault.needsHealing()
              || coverage.counts().get(fault.counter()) > 0,
          "never came: " + fault);
    }
  }

  @Test
  void nodes_that_come_and_go_violate_nothing() {
    isWellAndCovers(Profile.OPERATIONS, OperationFaults.COVERAGE);
  }

  @Test
  void nodes_of_two_levels_violate_nothing() {
    isWellAndCovers(Profile.UPGRADES, Upgrades.COVERAGE);
  }

  private static void isWellAndCovers(Profile profile, List<String> counters) {
    Coverage coverage = new Coverage();
    coverage.expect(counters);
    for (long seed = 1;
        seed <= 15 || seed <= 200 && coverage.counts().values().stream().anyMatch(it -> it == 0);
        seed++) {
      isWell(run(seed, profile, Mutant.NONE, coverage));
    }
    counters.forEach(it -> assertTrue(coverage.counts().get(it) > 0, "never came: " + it));
  }

  @TestFactory
  Stream<DynamicTest> milder_worlds_violate_nothing() {
    return Stream.of(
            Profile.CALM,
            Profile.LOSSY,
            Profile.CRASHY,
            Profile.LEASES,
            Profile.LINKS,
            Profile.DISKS,
            Profile.TRANSACTIONS,
            Profile.MACHINES,
            Profile.JOURNAL,
            Profile.BACKUP,
            Profile.COMPACTION,
            Profile.ARCHIVE,
            Profile.ARCHIVED_TRANSACTIONS,
            Profile.COMPACTED_TRANSACTIONS)
        .map(
            profile ->
                DynamicTest.dynamicTest(
                    Options.title(profile),
                    () -> {
                      for (long seed = 1;
                          seed <= (profile.hasMachines() || profile.archives() ? 5 : 15);
                          seed++) {
                        isWell(run(seed, profile, Mutant.NONE, new Coverage()));
                      }
                    }));
  }

  @TestFactory
  Stream<DynamicTest> the_simulation_detects_each_injected_bug() {
    return Arrays.stream(Mutant.values())
        .filter(mutant -> mutant != Mutant.NONE && !mutant.profile.isScripted())
        .map(
            mutant ->
                DynamicTest.dynamicTest(
                    Options.title(mutant),
                    () ->
                        assertNotNull(
                            firstViolation(mutant),
                            "not found in " + MUTANT_SEEDS + " seeds: " + mutant)));
  }

  @Test
  void a_follower_that_must_restart_its_log_does_not_join_the_isr() {
    isWell(run(3421050927176193L, Profile.TRANSACTIONS, Mutant.NONE, new Coverage()));
  }

  @Test
  void an_observer_finds_the_successor_of_a_controller_whose_disk_is_slow_or_full() {
    isWell(run(1798364360079483L, Profile.DISKS, Mutant.NONE, new Coverage()));
    isWell(run(1798364517208193L, Profile.DISKS, Mutant.NONE, new Coverage()));
  }

  @Test
  void the_end_of_a_cleaning_pass_commits_no_record_of_a_log_that_is_about_to_restart() {
    isWell(run(1798367548914970L, Profile.COMPACTION, Mutant.NONE, new Coverage()));
  }

  @Test
  void an_election_ends_although_each_flush_takes_over_a_second_on_all_voters() {
    isWell(run(1798369319890463L, Profile.DISKS, Mutant.NONE, new Coverage()));
  }

  @Test
  void a_violation_is_reproducible_from_its_seed() {
    Outcome found = firstViolation(Mutant.HW_TRUNCATION);

    Outcome again = run(found.seed(), Profile.HOSTILE, Mutant.HW_TRUNCATION, new Coverage());

    assertEquals(found.steps(), again.steps());
    assertEquals(found.hash(), again.hash());
    assertEquals(found.violation().getMessage(), again.violation().getMessage());
    assertEquals(found.last(), again.last());
  }

  @Test
  void a_violation_is_shrunk_to_the_faults_that_it_needs() {
    Outcome found = firstViolation(Mutant.HW_TRUNCATION);
    Options options = options(Profile.HOSTILE, Mutant.HW_TRUNCATION);

    Shrinker.Shrunk shrunk = new Shrinker(options, found.seed()).shrink();

    assertTrue(shrunk.faults().size() < found.plan().size(), shrunk.faults().toString());
    Outcome replayed =
        Outcome.of(found.seed(), options, new TreeSet<>(shrunk.faults())::contains, null);
    assertEquals(found.violation().invariant(), replayed.violation().invariant());
    assertEquals(shrunk.outcome().hash(), replayed.hash());
  }

  @Test
  void another_process_gets_the_same_results_for_the_same_seeds()
      throws IOException, InterruptedException {
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName(),
                "--seeds",
                "1-12",
                "--json")
            .redirectErrorStream(true)
            .start();
    String theirs = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, other.waitFor(), theirs);

    String ours = output(0, "--seeds", "1-12", "--json");

    assertEquals(withoutTimes(ours), withoutTimes(theirs));
    assertTrue(ours.startsWith("{\"seeds\":12,\"steps\":"), ours);
    assertTrue(ours.contains("\"violations\":0"), ours);
  }

  private static String withoutTimes(String json) {
    return json.replaceAll("\"(seconds|seedsPerSecond)\":[0-9.]+", "");
  }

  @Test
  void the_largest_seeds_are_accepted() {
    String json = output(0, "--seeds", "9223372036854775807-9223372036854775808", "--json");

    assertTrue(json.startsWith("{\"seeds\":2,"), json);
  }

  @Test
  void a_violation_exits_with_1_and_prints_how_to_reproduce_it() {
    String seed = Long.toString(firstViolation(Mutant.DUPLICATE_ACKED_BEFORE_HW).seed());
    String range = seed + "-" + seed;

    String text = output(1, "--seeds", range, "--mutant", "duplicate-acked-before-hw");

    assertTrue(text.startsWith("VIOLATION of invariant 3 in seed " + seed), text);
    assertTrue(
        text.contains(
            "replay: bin/tidemark simulate --replay %s --profile hostile --mutant".formatted(seed)),
        text);
  }

  @TestFactory
  Stream<DynamicTest> invalid_arguments_exit_with_2_and_print_one_line() {
    return Stream.of(
            "--seeds 5-1",
            "--seeds 1",
            "--seeds 1-9223372036854775809",
            "--seeds 1-2 --replay 3",
            "--seeds",
            "--profile mild",
            "--mutant none-such",
            "--faults 1",
            "--replay 1 --faults x",
            "--replay -1",
            "--shrink 1 --json",
            "seeds")
        .map(
            arguments ->
                DynamicTest.dynamicTest(
                    arguments,
                    () -> assertEquals(1, output(2, arguments.split(" ")).lines().count())));
  }

  /**
   * Seeds that found what takes long to find, to be tried first. After a change of the simulator
   * others do; it only takes longer then.
   */
  private static final Map<Mutant, Long> TRY_FIRST =
      Map.ofEntries(
          Map.entry(Mutant.RECORD_BEFORE_LEVEL, 2L),
          Map.entry(Mutant.NODE_LEVELS_IGNORED, 4L),
          Map.entry(Mutant.GENERATION_IGNORED, 15L),
          Map.entry(Mutant.OBJECT_EPOCH_IGNORED, 30L),
          Map.entry(Mutant.OBJECT_DELETED_BEFORE_START, 2L),
          Map.entry(Mutant.FOLLOWER_CLEANS_AHEAD, 6L),
          Map.entry(Mutant.NAIVE_EPOCH_LOOKUP, 15L),
          Map.entry(Mutant.LOG_START_KEPT_AFTER_UNCLEAN_ELECTION, 4005L),
          Map.entry(Mutant.REFUSED_PROPOSAL_FORGOTTEN, 244L),
          Map.entry(Mutant.SLOW_FOLLOWER_KEPT, 6L),
          Map.entry(Mutant.SLOW_FOLLOWER_BELOW_MIN_ISR, 15L),
          Map.entry(Mutant.SLOW_FOLLOWER_NO_PROBATION, 11L),
          Map.entry(Mutant.SLOW_FOLLOWER_FIXED_LIMIT, 7L),
          Map.entry(Mutant.LEADER_COUNTS_OWN_PAUSE, 11L),
          Map.entry(Mutant.HANG_UNNOTICED, 40L),
          Map.entry(Mutant.SLOW_LEADER_STAYS, 64L),
          Map.entry(Mutant.LAST_REPLICA_STEPS_ASIDE, 28L),
          Map.entry(Mutant.SICK_CONTROLLER_STAYS, 40L),
          Map.entry(Mutant.FIXED_ELECTION_TIMEOUT, 13L),
          Map.entry(Mutant.METADATA_NEEDS_DISK, 40L),
          Map.entry(Mutant.METADATA_GOES_BACK, 3L),
          Map.entry(Mutant.NEW_SPACE_UNNOTICED, 77L),
          Map.entry(Mutant.LEO_BEFORE_PERSIST, 23L),
          Map.entry(Mutant.VOTE_NOT_PERSISTED, 31L),
          Map.entry(Mutant.COMMIT_PREVIOUS_EPOCH, 186L),
          Map.entry(Mutant.REMOVAL_WITHOUT_MAJORITY, 45L),
          Map.entry(Mutant.FOLLOWER_HW_FROM_DIVERGING_RESPONSE, 2L),
          Map.entry(Mutant.STALE_ALTER_PARTITION, 40L),
          Map.entry(Mutant.TOPIC_ID_IGNORED, 23L),
          Map.entry(Mutant.REMOVED_LOG_TREATED_AS_NEW, 19L),
          Map.entry(Mutant.LEAD_AGAIN_AFTER_LOG_FAILURE, 48L),
          Map.entry(Mutant.LOG_FAILURE_ENDS_HEARTBEATS, 21L),
          Map.entry(Mutant.DAMAGED_LOG_DELETED_TOO_EARLY, 119L),
          Map.entry(Mutant.MARKER_NUMBER_IGNORED, 8L),
          Map.entry(Mutant.SESSION_IN_NEXT_BATCH, 6L),
          Map.entry(Mutant.HALF_COPY_KEPT, 161L),
          Map.entry(Mutant.TRUNCATION_KEEPS_CLEANED, 22L),
          Map.entry(Mutant.PASS_SURVIVES_TRUNCATION, 7L),
          Map.entry(Mutant.PASSES_MIXED, 195L),
          Map.entry(Mutant.LEASE_FROM_ANSWER, 67L),
          Map.entry(Mutant.LEASE_UNCONFIRMED, 10L),
          Map.entry(Mutant.LATE_REGISTRATION_ACCEPTED, 19L),
          Map.entry(Mutant.LATE_REVOCATION_ACCEPTED, 39L),
          Map.entry(Mutant.CONTROLLER_COUNTS_OWN_PAUSE, 2L),
          Map.entry(Mutant.FENCE_ENDS_NODE, 39L),
          Map.entry(Mutant.ANY_OBSERVATION_COUNTS, 14L),
          Map.entry(Mutant.BROKEN_LINKS_NOT_COUNTED, 18L),
          Map.entry(Mutant.OUTAGE_COUNTS_AGAINST_LINK, 35L),
          Map.entry(Mutant.NO_CAUTION_AFTER_OUTAGE, 5L),
          Map.entry(Mutant.FIRST_LOSS_DECIDES, 5L),
          Map.entry(Mutant.NEVER_OVERRULED, 5L),
          Map.entry(Mutant.OVERRULED_NODE_RESTARTS, 24L),
          Map.entry(Mutant.SUCCESSOR_IGNORED, 75L),
          Map.entry(Mutant.NO_EPOCH_BUMP, 2L),
          Map.entry(Mutant.ONGOING_NOT_ABORTED, 2L),
          Map.entry(Mutant.LEADER_CHANGE_IGNORED, 2L),
          Map.entry(Mutant.PRODUCERS_FORGOTTEN, 2L),
          Map.entry(Mutant.NO_PRODUCER_STATE_AFTER_FAILOVER, 3L),
          Map.entry(Mutant.ABORTED_INDEX_NOT_RECOVERED, 12L),
          Map.entry(Mutant.RECOVERY_WITHOUT_LEAP, 3L),
          Map.entry(Mutant.RECOVERY_TRUSTS_ISR, 3L),
          Map.entry(Mutant.SESSION_FORGOTTEN, 1L),
          Map.entry(Mutant.SNAPSHOT_EPOCH_FORGOTTEN, 5L),
          Map.entry(Mutant.FIRST_WRITE_UNVERIFIED, 4L),
          Map.entry(Mutant.LEASE_REPORT_ACCEPTED, 8L),
          Map.entry(Mutant.LOG_FAILURE_NOT_REPORTED, 9L),
          Map.entry(Mutant.FOLLOWER_GOES_ON, 45L),
          Map.entry(Mutant.FETCH_POSITION_COUNTS_AS_ACK, 10L),
          Map.entry(Mutant.OFFSETS_BEFORE_MARKER, 10L),
          Map.entry(Mutant.UNCLEAN_EPOCH_FORGOTTEN, 89L),
          Map.entry(Mutant.HEAD_UNCONFIRMED, 13L),
          Map.entry(Mutant.REMOVED_VOTER_STANDS_DOWN, 16L),
          Map.entry(Mutant.PREPARED_TIMES_OUT, 18L),
          Map.entry(Mutant.ABORTED_INDEX_NOT_TRUNCATED, 31L),
          Map.entry(Mutant.ANY_EPOCH_ACCEPTED, 41L),
          Map.entry(Mutant.ISR_EXPAND_WITHOUT_EPOCH_START, 55L),
          Map.entry(Mutant.LATEST_OFFSET_UNCONFIRMED, 320L));

  /** Null when there is none. */
  private static Outcome firstViolation(Mutant mutant) {
    long known = TRY_FIRST.getOrDefault(mutant, 1L);
    Outcome hinted = run(known, mutant.profile, mutant, new Coverage());
    if (hinted.isViolation()) {
      return hinted;
    }
    for (long seed = 1; seed <= MUTANT_SEEDS; seed++) {
      Outcome outcome = run(seed, mutant.profile, mutant, new Coverage());
      if (outcome.isViolation()) {
        System.out.println("seed " + seed + " finds " + mutant);
        return outcome;
      }
    }
    return null;
  }

  private static Outcome run(long seed, Profile profile, Mutant mutant, Coverage coverage) {
    return Outcome.of(seed, options(profile, mutant), FaultFilter.ALL, null, coverage);
  }

  private static Options options(Profile profile, Mutant mutant) {
    return new Options(Task.RUN, 1, 1, profile, mutant, null, false);
  }

  private static void isWell(Outcome outcome) {
    if (outcome.isViolation()) {
      throw new AssertionError(
          "seed %d, step %d, invariant %s: %s%n%s"
              .formatted(
                  outcome.seed(),
                  outcome.steps(),
                  outcome.violation().invariant(),
                  outcome.violation().getMessage(),
                  String.join(System.lineSeparator(), outcome.last())),
          outcome.violation());
    }
  }

  @Test
  void groups_have_runs_of_their_own() {
    String well = output(0, "groups", "--seeds", "1-20", "--json");
    String found = output(1, "groups", "--seeds", "1-500", "--mutant", "stale-generation-commit");

    assertTrue(well.startsWith("{\"seeds\":20,\"violations\":0,"), well);
    assertTrue(found.contains("VIOLATION in seed"), found);
    assertTrue(output(2, "groups", "--mutant", "none-such").contains("assign-before-revoke"));
    assertTrue(output(2, "groups", "--replay", "1").contains("--replay"));
  }

  /** What the command prints, to either stream. */
  private static String output(int exitCode, String... arguments) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream stream = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    int ended = Main.run(List.of(arguments), stream, stream);
    String text = bytes.toString(StandardCharsets.UTF_8);
    assertEquals(exitCode, ended, text);
    return text;
  }
}
