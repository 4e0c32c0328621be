package io.tidemark.simulation;

/** How hostile the world is. */
enum Profile {
  CALM(2_000, 0, 0, 0, 0, 0, false, false),
  LOSSY(2_000, 12, 0.02, 0.03, 0.01, 0, false, false),
  CRASHY(2_000, 16, 0, 0, 0.002, 8, false, false),
  HOSTILE(2_000, 20, 0.01, 0.02, 0.01, 5, true, true),
  /** Every process holds a session lease; clocks differ by as much as they may. */
  LEASES(6_000, 24, 0.02, 0.02, 0.04, 0, false, false),
  /** Every process runs entities. {@link LinkFaults} brings one fault at a time, and judges it. */
  LINKS(0, 0, 0, 0, 0, 0, false, false),
  /** The hostile world, with coordinators and with clients that use transactions. */
  TRANSACTIONS(3_000, 10, 0.005, 0.02, 0.005, 5, true, true),
  /** The hostile world, with compacted topics. */
  COMPACTION(2_500, 14, 0.01, 0.02, 0.01, 5, true, true),
  /** Transactions that write to a compacted topic. */
  COMPACTED_TRANSACTIONS(3_500, 10, 0.005, 0.02, 0.005, 5, true, true),
  /** The hostile world, with a store that delays and fails; topics are tiered or compacted. */
  ARCHIVE(3_000, 14, 0.01, 0.02, 0.01, 5, true, true),
  /** Transactions that write to such a topic. */
  ARCHIVED_TRANSACTIONS(3_500, 10, 0.005, 0.02, 0.005, 5, true, true),
  /** The same with the controller's backups. Then another cluster restores one, and goes on. */
  BACKUP(4_000, 10, 0.005, 0.02, 0.005, 5, true, true),
  /** The hostile world, with replicated state machines and their callers. */
  MACHINES(7_000, 12, 0.005, 0.02, 0.005, 5, true, true),
  /** The same with the replicated journal and its entities in place of the machines. */
  JOURNAL(7_000, 12, 0.005, 0.02, 0.005, 5, true, true),
  /** Three nodes with the journal, without faults and entities: a test says what happens. */
  SCRIPTED_JOURNAL(0, 0, 0, 0, 0, 0, false, false),
  /** Three nodes with machines, without faults and callers: a test says what happens. */
  SCRIPTED_MACHINES(0, 0, 0, 0, 0, 0, false, false),
  /** The hostile world, with a controller that heals, and with nodes that come and go. */
  OPERATIONS(7_000, 22, 0.005, 0.02, 0.005, 5, true, true),
  /** The hostile world, in which an operator deploys two builds and raises the feature level. */
  UPGRADES(3_000, 10, 0.005, 0.02, 0.005, 5, true, true),
  /** The default settings, and one sick disk or pause that {@link SickDisk} brings and judges. */
  DISKS(0, 0, 0, 0, 0, 0, false, false),
  /** Three nodes with coordinators, without faults and clients: a test says what happens. */
  SCRIPTED(0, 0, 0, 0, 0, 0, false, false);

  final int steps;
  final int faults;
  final double drop;
  final double duplicate;
  final double late;
  final int disks;
  final boolean clocks;
  final boolean odd;

  /**
   * @param steps so many happen before the world is healed
   * @param faults how many faults are planned for them at most
   * @param drop how likely a message is lost
   * @param duplicate how likely it arrives twice
   * @param late how likely it takes up to seconds
   * @param disks how many of ten faults hit a process or its disk
   * @param clocks whether clocks jump and drift
   * @param odd whether rare things happen too: wiped and full disks, misdirected and damaged
   *     messages, unclean elections, clients that break rules
   */
  Profile(
      int steps,
      int faults,
      double drop,
      double duplicate,
      double late,
      int disks,
      boolean clocks,
      boolean odd) {
    this.steps = steps;
    this.faults = faults;
    this.drop = drop;
    this.duplicate = duplicate;
    this.late = late;
    this.disks = disks;
    this.clocks = clocks;
    this.odd = odd;
  }

  boolean hasCoordinators() {
    return hasCopiers() || this == SCRIPTED;
  }

  boolean hasLeases() {
    return this == LEASES || this == LINKS;
  }

  boolean hasCopiers() {
    return this == TRANSACTIONS
        || this == COMPACTED_TRANSACTIONS
        || this == ARCHIVED_TRANSACTIONS
        || this == BACKUP;
  }

  boolean isScripted() {
    return steps == 0;
  }

  boolean hasMachines() {
    return this == MACHINES || this == SCRIPTED_MACHINES || hasJournal();
  }

  boolean hasJournal() {
    return this == JOURNAL || this == SCRIPTED_JOURNAL;
  }

  boolean archives() {
    return this == ARCHIVE || this == ARCHIVED_TRANSACTIONS || this == BACKUP;
  }

  boolean compacts() {
    return hasMachines() || archives() || this == COMPACTION || this == COMPACTED_TRANSACTIONS;
  }
}
