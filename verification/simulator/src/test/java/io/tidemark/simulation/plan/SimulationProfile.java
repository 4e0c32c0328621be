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
  CALM(2_000, 0, Rates.NONE, SimulationFeature.RECORDS),
  LOSSY(2_000, 12, Rates.LOSSY, SimulationFeature.RECORDS),
  CRASHY(2_000, 16, Rates.CRASHY, SimulationFeature.RECORDS),
  HOSTILE(2_000, 20, Rates.HIGH, SimulationFeature.ODD, SimulationFeature.RECORDS),
  AIMED(3_000, 8, Rates.USUAL, SimulationFeature.AIMED, SimulationFeature.RECORDS),
  UNCLEAN(2_000, 5, Rates.USUAL, SimulationFeature.UNCLEAN, SimulationFeature.RECORDS),
  UNCLEAN_COMPACTION(
      2_000,
      5,
      Rates.USUAL,
      SimulationFeature.UNCLEAN,
      SimulationFeature.RECORDS,
      SimulationFeature.COMPACTION),
  LEASES(
      6_000,
      24,
      Rates.LATE,
      SimulationFeature.SILENCE,
      SimulationFeature.RECORDS,
      SimulationFeature.LEASES),
  LINKS(0, 0, Rates.NONE, SimulationFeature.LINKS, SimulationFeature.LEASES),
  DISKS(0, 0, Rates.NONE, SimulationFeature.DISKS),
  TRANSACTIONS(3_000, 10, Rates.USUAL, SimulationFeature.ODD, SimulationFeature.TRANSACTIONS),
  COMPACTION(
      2_500,
      14,
      Rates.HIGH,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.COMPACTION),
  COMPACTED_TRANSACTIONS(
      3_500,
      10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.COMPACTION),
  ARCHIVE(
      3_000,
      14,
      Rates.HIGH,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.COMPACTION,
      SimulationFeature.ARCHIVE),
  ARCHIVED_TRANSACTIONS(
      3_500,
      10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.COMPACTION,
      SimulationFeature.ARCHIVE),
  BACKUP(
      4_000,
      10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.COMPACTION,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP),
  MACHINES(7_000, 12, Rates.USUAL, SimulationFeature.ODD, SimulationFeature.MACHINES),
  /** Machines whose application is deployed and rolled back. */
  RELEASES(9_000, 4, Rates.USUAL, SimulationFeature.MACHINES, SimulationFeature.RELEASES),
  TRANSFERS(7_000, 12, Rates.USUAL, SimulationFeature.ODD, SimulationFeature.TRANSFERS),
  TRANSFER_RELEASES(9_000, 4, Rates.USUAL, SimulationFeature.TRANSFERS, SimulationFeature.RELEASES),
  TRANSFER_BACKUPS(
      5_000,
      6,
      Rates.USUAL,
      SimulationFeature.TRANSFERS,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP),
  JOURNAL(7_000, 12, Rates.USUAL, SimulationFeature.ODD, SimulationFeature.JOURNAL),
  OPERATIONS(
      7_000,
      22,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.OPERATIONS),
  SECOND_CLUSTER(
      4_000,
      10,
      Rates.USUAL,
      SimulationFeature.RECORDS,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP,
      SimulationFeature.SECOND_CLUSTER),
  GROWTH(
      7_000,
      16,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.OPERATIONS,
      SimulationFeature.GROWTH),
  UPGRADES(
      3_000,
      10,
      Rates.USUAL,
      SimulationFeature.ODD,
      SimulationFeature.RECORDS,
      SimulationFeature.UPGRADES),
  ENDLESS(
      4_000,
      10,
      Rates.USUAL,
      SimulationFeature.ENDLESS,
      SimulationFeature.RECORDS,
      SimulationFeature.TRANSACTIONS,
      SimulationFeature.MACHINES,
      SimulationFeature.JOURNAL),
  SCRIPTED(0, 0, Rates.NONE, SimulationFeature.SCRIPTED, SimulationFeature.TRANSACTIONS),
  SCRIPTED_MACHINES(0, 0, Rates.NONE, SimulationFeature.SCRIPTED, SimulationFeature.MACHINES),
  SCRIPTED_TRANSFERS(0, 0, Rates.NONE, SimulationFeature.SCRIPTED, SimulationFeature.TRANSFERS),
  SCRIPTED_TRANSFER_BACKUPS(
      0,
      0,
      Rates.NONE,
      SimulationFeature.SCRIPTED,
      SimulationFeature.TRANSFERS,
      SimulationFeature.ARCHIVE,
      SimulationFeature.BACKUP),
  SCRIPTED_OPERATIONS(0, 0, Rates.NONE, SimulationFeature.SCRIPTED, SimulationFeature.OPERATIONS),
  SCRIPTED_JOURNAL(0, 0, Rates.NONE, SimulationFeature.SCRIPTED, SimulationFeature.JOURNAL);

  /** Null if the seed chooses. */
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
