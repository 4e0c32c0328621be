package io.tidemark.internal.memory;

import java.util.Locale;

/**
 * What memory is held for. Resident uses grow with the stored data, and cannot give memory back, so
 * they share one limit. The others divide what the resident ones leave.
 */
public enum MemoryCategory {
  /** The index of idempotency keys. */
  KEYS(0),
  TIMERS(0),
  /** Where the last record of each machine and entity is. */
  INDEXES(0),
  /** Stored replies for retries. */
  SESSIONS(0),
  /** The last batches of idempotent producers. */
  PRODUCERS(0),
  /** Groups with their offsets, and transactional ids. */
  COORDINATORS(0),
  /** The states of machines, which can be loaded again. */
  MACHINES(20),
  /** Requests and answers at the ports for clients. */
  REQUESTS(20),
  /** Records that were read for queries, recoveries and loads. */
  READS(10),
  /** Calls and records that wait for their turn or for the disk. */
  WRITES(15),
  TAIL_CACHE(10),
  /** Objects of backups, restores and tiered topics. */
  ARCHIVE(15),
  /** The keys of a cleaning pass, and copies of indexes for checkpoints. */
  COMPACTION(10);

  final int percent;

  MemoryCategory(int percent) {
    this.percent = percent;
  }

  public boolean isResident() {
    return percent == 0;
  }

  /**
   * The most that it takes of its pool. What clients leave behind must not displace stored data.
   */
  int percentOfPool() {
    return switch (this) {
      case PRODUCERS, COORDINATORS -> 40;
      case SESSIONS -> 10;
      default -> 100;
    };
  }

  /** Its name in metrics and messages. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** The name of the limit that it counts against. */
  public String pool() {
    return isResident() ? "resident" : label();
  }
}
