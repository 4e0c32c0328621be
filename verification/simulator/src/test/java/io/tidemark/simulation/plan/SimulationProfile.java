package io.tidemark.simulation.plan;

import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.WorkloadAndFaultMix.Rates;
import java.util.EnumSet;

/**
 * The named combinations of workloads and faults that {@code bin/tidemark simulate --profile}
 * selects. The default, {@link #MIXED}, draws a different combination for each seed. The others are
 * fixed, so they find bugs in one area sooner. The scripted profiles have no random clients or
 * faults, and are for scenario tests.
 *
 * <p>A fixed profile finds bugs that hundreds of mixed seeds miss, so each profile declares how
 * many fresh seeds CI simulates. Profiles that aim at replication and elections get the most. Only
 * a scripted profile may have none, which {@code SimulationProfileTest} checks.
 */
public enum SimulationProfile {
  /** Each seed draws its own combination. */
  MIXED(/* seedsInCi= */ 100),
  CALM(
      /* seedsInCi= */ 10,
      /* steps= */ 2_000,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.RECORDS),
  LOSSY(
      /* seedsInCi= */ 100,
      /* steps= */ 2_000,
      /* faults= */ 12,
      Rates.LOSSY,
      SimulationFeature.RECORDS),
  CRASHY(
      /* seedsInCi= */ 100,
      /* steps= */ 2_000,
      /* faults= */ 16,
      Rates.CRASHY,
      SimulationFeature.RECORDS),
  HOSTILE(
      /* seedsInCi= */ 150,
      /* steps= */ 2_000,
      /* faults= */ 20,
      Rates.HIGH,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS),
  AIMED(
      /* seedsInCi= */ 300,
      /* steps= */ 3_000,
      /* faults= */ 8,
      Rates.USUAL,
      SimulationFeature.AIMED,
      SimulationFeature.RECORDS),
  REASSIGNMENTS(
      /* seedsInCi= */ 100,
      /* steps= */ 3_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.REASSIGNMENTS,
      SimulationFeature.RECORDS),
  RECREATED_TOPICS(
      /* seedsInCi= */ 50,
      /* steps= */ 4_000,
      /* faults= */ 5,
      Rates.USUAL,
      SimulationFeature.RECREATED_TOPIC),
  REPEATED_CHANGES(
      /* seedsInCi= */ 50,
      /* steps= */ 4_000,
      /* faults= */ 8,
      Rates.USUAL,
      SimulationFeature.REPEATED_CHANGES),
  UNCLEAN(
      /* seedsInCi= */ 50,
      /* steps= */ 2_000,
      /* faults= */ 5,
      Rates.USUAL,
      SimulationFeature.UNCLEAN,
      SimulationFeature.RECORDS),
  UNCLEAN_COMPACTION(
      /* seedsInCi= */ 25,
      /* steps= */ 2_000,
      /* faults= */ 5,
      Rates.USUAL,
      SimulationFeature.UNCLEAN,
      SimulationFeature.RECORDS,
      SimulationFeature.COMPACTION),
  LEASES(
      /* seedsInCi= */ 25,
      /* steps= */ 6_000,
      /* faults= */ 24,
      Rates.LATE,
      SimulationFeature.SILENCE,
      SimulationFeature.RECORDS,
      SimulationFeature.LEASES),
  LINKS(
      /* seedsInCi= */ 25,
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.LINKS,
      SimulationFeature.LEASES),
  DISKS(/* seedsInCi= */ 50, /* steps= */ 0, /* faults= */ 0, Rates.NONE, SimulationFeature.DISKS),
  TRANSACTIONS(
      /* seedsInCi= */ 25,
      /* steps= */ 3_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS),
  COMPACTION(
      /* seedsInCi= */ 50,
      /* steps= */ 2_500,
      /* faults= */ 14,
      Rates.HIGH,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.COMPACTION),
  COMPACTED_TRANSACTIONS(
      /* seedsInCi= */ 5,
      /* steps= */ 3_500,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.COMPACTION),
  ARCHIVE(
      /* seedsInCi= */ 5,
      /* steps= */ 3_000,
      /* faults= */ 14,
      Rates.HIGH,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.COMPACTION,
      SimulationFeature.ARCHIVE),
  ARCHIVED_TRANSACTIONS(
      /* seedsInCi= */ 5,
      /* steps= */ 3_500,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.COMPACTION,
      SimulationFeature.ARCHIVE),
  BACKUP(
      /* seedsInCi= */ 5,
      /* steps= */ 4_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.COMPACTION,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP),
  MACHINES(
      /* seedsInCi= */ 5,
      /* steps= */ 7_000,
      /* faults= */ 12,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.MACHINES),
  /** Machines whose application is deployed and rolled back. */
  RELEASES(
      /* seedsInCi= */ 5,
      /* steps= */ 9_000,
      /* faults= */ 4,
      Rates.USUAL,
      SimulationFeature.MACHINES,
      SimulationFeature.RELEASES),
  LISTS(
      /* seedsInCi= */ 5,
      /* steps= */ 7_000,
      /* faults= */ 12,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.LISTS),
  LIST_RELEASES(
      /* seedsInCi= */ 5,
      /* steps= */ 9_000,
      /* faults= */ 4,
      Rates.USUAL,
      SimulationFeature.LISTS,
      SimulationFeature.RELEASES),
  LIST_BACKUPS(
      /* seedsInCi= */ 5,
      /* steps= */ 5_000,
      /* faults= */ 6,
      Rates.USUAL,
      SimulationFeature.LISTS,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP),
  JOURNAL(
      /* seedsInCi= */ 5,
      /* steps= */ 7_000,
      /* faults= */ 12,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.JOURNAL),
  OPERATIONS(
      /* seedsInCi= */ 50,
      /* steps= */ 7_000,
      /* faults= */ 22,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.OPERATIONS),
  SECOND_CLUSTER(
      /* seedsInCi= */ 10,
      /* steps= */ 4_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.RECORDS,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP,
      SimulationFeature.SECOND_CLUSTER),
  GROWTH(
      /* seedsInCi= */ 25,
      /* steps= */ 7_000,
      /* faults= */ 16,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.OPERATIONS,
      SimulationFeature.GROWTH),
  UPGRADES(
      /* seedsInCi= */ 25,
      /* steps= */ 3_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.UPGRADES),
  ENDLESS(
      /* seedsInCi= */ 20,
      /* steps= */ 4_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ENDLESS,
      SimulationFeature.RECORDS,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.MACHINES,
      SimulationFeature.JOURNAL),
  SCRIPTED(
      /* seedsInCi= */ 0,
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.TRANSACTIONS),
  SCRIPTED_MACHINES(
      /* seedsInCi= */ 0,
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.MACHINES),
  SCRIPTED_LIST_BACKUPS(
      /* seedsInCi= */ 0,
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.LISTS,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP),
  SCRIPTED_OPERATIONS(
      /* seedsInCi= */ 0,
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.OPERATIONS),
  SCRIPTED_JOURNAL(
      /* seedsInCi= */ 0,
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.JOURNAL);

  private final int seedsInCi;

  /** The profile's workloads and faults, or null if they are drawn from the seed. */
  private final WorkloadAndFaultMix fixed;

  SimulationProfile(int seedsInCi) {
    this.seedsInCi = seedsInCi;
    this.fixed = null;
  }

  SimulationProfile(
      int seedsInCi,
      int steps,
      int faults,
      Rates rates,
      SimulationFeature first,
      SimulationFeature... others) {
    this.seedsInCi = seedsInCi;
    this.fixed = new WorkloadAndFaultMix(steps, faults, rates, EnumSet.of(first, others));
  }

  /**
   * Returns how many seeds {@code --all-profiles} simulates, which CI runs twice with fresh seeds.
   */
  public int seedsInCi() {
    return seedsInCi;
  }

  public WorkloadAndFaultMix mix(SeededRandom random) {
    return fixed == null ? WorkloadAndFaultMix.draw(random) : fixed;
  }
}
