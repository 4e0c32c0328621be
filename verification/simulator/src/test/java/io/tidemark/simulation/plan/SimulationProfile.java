package io.tidemark.simulation.plan;

import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.WorkloadAndFaultMix.Rates;
import java.util.EnumSet;

/**
 * The named combinations of workloads and faults that {@code bin/tidemark simulate --profile}
 * selects. The default, {@link #MIXED}, draws a different combination for each seed. The others are
 * fixed, so they find bugs in one area sooner. The scripted profiles have no random clients or
 * faults, and are for scenario tests.
 */
public enum SimulationProfile {
  /** Each seed draws its own combination. */
  MIXED,
  CALM(/* steps= */ 2_000, /* faults= */ 0, Rates.NONE, SimulationFeature.RECORDS),
  LOSSY(/* steps= */ 2_000, /* faults= */ 12, Rates.LOSSY, SimulationFeature.RECORDS),
  CRASHY(/* steps= */ 2_000, /* faults= */ 16, Rates.CRASHY, SimulationFeature.RECORDS),
  HOSTILE(
      /* steps= */ 2_000,
      /* faults= */ 20,
      Rates.HIGH,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS),
  AIMED(
      /* steps= */ 3_000,
      /* faults= */ 8,
      Rates.USUAL,
      SimulationFeature.AIMED,
      SimulationFeature.RECORDS),
  REASSIGNMENTS(
      /* steps= */ 3_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.REASSIGNMENTS,
      SimulationFeature.RECORDS),
  UNCLEAN(
      /* steps= */ 2_000,
      /* faults= */ 5,
      Rates.USUAL,
      SimulationFeature.UNCLEAN,
      SimulationFeature.RECORDS),
  UNCLEAN_COMPACTION(
      /* steps= */ 2_000,
      /* faults= */ 5,
      Rates.USUAL,
      SimulationFeature.UNCLEAN,
      SimulationFeature.RECORDS,
      SimulationFeature.COMPACTION),
  LEASES(
      /* steps= */ 6_000,
      /* faults= */ 24,
      Rates.LATE,
      SimulationFeature.SILENCE,
      SimulationFeature.RECORDS,
      SimulationFeature.LEASES),
  LINKS(
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.LINKS,
      SimulationFeature.LEASES),
  DISKS(/* steps= */ 0, /* faults= */ 0, Rates.NONE, SimulationFeature.DISKS),
  TRANSACTIONS(
      /* steps= */ 3_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS),
  COMPACTION(
      /* steps= */ 2_500,
      /* faults= */ 14,
      Rates.HIGH,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.COMPACTION),
  COMPACTED_TRANSACTIONS(
      /* steps= */ 3_500,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.COMPACTION),
  ARCHIVE(
      /* steps= */ 3_000,
      /* faults= */ 14,
      Rates.HIGH,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.COMPACTION,
      SimulationFeature.ARCHIVE),
  ARCHIVED_TRANSACTIONS(
      /* steps= */ 3_500,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.COMPACTION,
      SimulationFeature.ARCHIVE),
  BACKUP(
      /* steps= */ 4_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.COMPACTION,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP),
  MACHINES(
      /* steps= */ 7_000,
      /* faults= */ 12,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.MACHINES),
  /** Machines whose application is deployed and rolled back. */
  RELEASES(
      /* steps= */ 9_000,
      /* faults= */ 4,
      Rates.USUAL,
      SimulationFeature.MACHINES,
      SimulationFeature.RELEASES),
  LISTS(
      /* steps= */ 7_000,
      /* faults= */ 12,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.LISTS),
  LIST_RELEASES(
      /* steps= */ 9_000,
      /* faults= */ 4,
      Rates.USUAL,
      SimulationFeature.LISTS,
      SimulationFeature.RELEASES),
  LIST_BACKUPS(
      /* steps= */ 5_000,
      /* faults= */ 6,
      Rates.USUAL,
      SimulationFeature.LISTS,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP),
  JOURNAL(
      /* steps= */ 7_000,
      /* faults= */ 12,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.JOURNAL),
  OPERATIONS(
      /* steps= */ 7_000,
      /* faults= */ 22,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.OPERATIONS),
  SECOND_CLUSTER(
      /* steps= */ 4_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.RECORDS,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP,
      SimulationFeature.SECOND_CLUSTER),
  GROWTH(
      /* steps= */ 7_000,
      /* faults= */ 16,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.OPERATIONS,
      SimulationFeature.GROWTH),
  UPGRADES(
      /* steps= */ 3_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.UPGRADES),
  ENDLESS(
      /* steps= */ 4_000,
      /* faults= */ 10,
      Rates.USUAL,
      SimulationFeature.ENDLESS,
      SimulationFeature.RECORDS,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.MACHINES,
      SimulationFeature.JOURNAL),
  SCRIPTED(
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.TRANSACTIONS),
  SCRIPTED_MACHINES(
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.MACHINES),
  SCRIPTED_LIST_BACKUPS(
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.LISTS,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP),
  SCRIPTED_OPERATIONS(
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.OPERATIONS),
  SCRIPTED_JOURNAL(
      /* steps= */ 0,
      /* faults= */ 0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.JOURNAL);

  /** The profile's workloads and faults, or null if they are drawn from the seed. */
  private final WorkloadAndFaultMix fixed;

  SimulationProfile() {
    this.fixed = null;
  }

  SimulationProfile(
      int steps, int faults, Rates rates, SimulationFeature first, SimulationFeature... others) {
    this.fixed = new WorkloadAndFaultMix(steps, faults, rates, EnumSet.of(first, others));
  }

  public WorkloadAndFaultMix mix(SeededRandom random) {
    return fixed == null ? WorkloadAndFaultMix.draw(random) : fixed;
  }
}
