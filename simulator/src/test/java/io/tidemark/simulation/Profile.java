package io.tidemark.simulation;

import io.tidemark.simulation.Mix.Rates;
import java.util.EnumSet;

/** A name for a choice of workloads and faults. */
enum Profile {
  /** The seed chooses. */
  MIXED,
  CALM(2_000, 0, Rates.NONE, Trait.RECORDS),
  LOSSY(2_000, 12, Rates.LOSSY, Trait.RECORDS),
  CRASHY(2_000, 16, Rates.CRASHY, Trait.RECORDS),
  HOSTILE(2_000, 20, Rates.HIGH, Trait.ODD, Trait.RECORDS),
  AIMED(3_000, 8, Rates.USUAL, Trait.AIMED, Trait.RECORDS),
  UNCLEAN(2_000, 5, Rates.USUAL, Trait.UNCLEAN, Trait.RECORDS),
  UNCLEAN_COMPACTION(2_000, 5, Rates.USUAL, Trait.UNCLEAN, Trait.RECORDS, Trait.COMPACTION),
  LEASES(6_000, 24, Rates.LATE, Trait.SILENCE, Trait.RECORDS, Trait.LEASES),
  LINKS(0, 0, Rates.NONE, Trait.LINKS, Trait.LEASES),
  DISKS(0, 0, Rates.NONE, Trait.DISKS),
  TRANSACTIONS(3_000, 10, Rates.USUAL, Trait.ODD, Trait.TRANSACTIONS),
  COMPACTION(2_500, 14, Rates.HIGH, Trait.ODD, Trait.RECORDS, Trait.COMPACTION),
  COMPACTED_TRANSACTIONS(3_500, 10, Rates.USUAL, Trait.ODD, Trait.TRANSACTIONS, Trait.COMPACTION),
  ARCHIVE(3_000, 14, Rates.HIGH, Trait.ODD, Trait.RECORDS, Trait.COMPACTION, Trait.ARCHIVE),
  ARCHIVED_TRANSACTIONS(
      3_500, 10, Rates.USUAL, Trait.ODD, Trait.TRANSACTIONS, Trait.COMPACTION, Trait.ARCHIVE),
  BACKUP(
      4_000,
      10,
      Rates.USUAL,
      Trait.ODD,
      Trait.TRANSACTIONS,
      Trait.COMPACTION,
      Trait.ARCHIVE,
      Trait.BACKUP),
  MACHINES(7_000, 12, Rates.USUAL, Trait.ODD, Trait.MACHINES),
  /** Machines whose application is deployed and rolled back. */
  RELEASES(9_000, 4, Rates.USUAL, Trait.MACHINES, Trait.RELEASES),
  TRANSFERS(7_000, 12, Rates.USUAL, Trait.ODD, Trait.TRANSFERS),
  TRANSFER_RELEASES(9_000, 4, Rates.USUAL, Trait.TRANSFERS, Trait.RELEASES),
  TRANSFER_BACKUPS(5_000, 6, Rates.USUAL, Trait.TRANSFERS, Trait.ARCHIVE, Trait.BACKUP),
  JOURNAL(7_000, 12, Rates.USUAL, Trait.ODD, Trait.JOURNAL),
  OPERATIONS(7_000, 22, Rates.USUAL, Trait.ODD, Trait.RECORDS, Trait.OPERATIONS),
  SECOND_CLUSTER(
      4_000, 10, Rates.USUAL, Trait.RECORDS, Trait.ARCHIVE, Trait.BACKUP, Trait.SECOND_CLUSTER),
  GROWTH(7_000, 16, Rates.USUAL, Trait.ODD, Trait.RECORDS, Trait.OPERATIONS, Trait.GROWTH),
  UPGRADES(3_000, 10, Rates.USUAL, Trait.ODD, Trait.RECORDS, Trait.UPGRADES),
  ENDLESS(
      4_000,
      10,
      Rates.USUAL,
      Trait.ENDLESS,
      Trait.RECORDS,
      Trait.TRANSACTIONS,
      Trait.MACHINES,
      Trait.JOURNAL),
  SCRIPTED(0, 0, Rates.NONE, Trait.SCRIPTED, Trait.TRANSACTIONS),
  SCRIPTED_MACHINES(0, 0, Rates.NONE, Trait.SCRIPTED, Trait.MACHINES),
  SCRIPTED_TRANSFERS(0, 0, Rates.NONE, Trait.SCRIPTED, Trait.TRANSFERS),
  SCRIPTED_TRANSFER_BACKUPS(
      0, 0, Rates.NONE, Trait.SCRIPTED, Trait.TRANSFERS, Trait.ARCHIVE, Trait.BACKUP),
  SCRIPTED_JOURNAL(0, 0, Rates.NONE, Trait.SCRIPTED, Trait.JOURNAL);

  /** Null if the seed chooses. */
  private final Mix fixed;

  Profile() {
    this.fixed = null;
  }

  Profile(int steps, int faults, Rates rates, Trait first, Trait... others) {
    this.fixed = new Mix(steps, faults, rates, EnumSet.of(first, others));
  }

  Mix mix(SeededRandom random) {
    return fixed == null ? Mix.draw(random) : fixed;
  }

  boolean isScripted() {
    return fixed != null && fixed.has(Trait.SCRIPTED);
  }
}
