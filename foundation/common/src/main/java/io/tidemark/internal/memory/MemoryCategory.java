package io.tidemark.internal.memory;

import java.util.Locale;

/**
 * The purposes for which a node's {@code MemoryBudget} accounts heap memory.
 *
 * <p><em>Resident</em> categories, declared with 0 percent, hold data such as indexes that grows
 * with what is stored and cannot be evicted. They share one limit. Each other category is a cache
 * or a buffer, and gets the given percentage of the memory that the resident categories leave.
 */
public enum MemoryCategory {
  /** The index of idempotency keys. */
  KEYS(0),
  TIMERS(0),
  /** The indexes that locate the last record of each state machine and entity. */
  INDEXES(0),
  /** The replies that client sessions store in order to respond to retries. */
  SESSIONS(0),
  /** The last batches of idempotent producers. */
  PRODUCERS(0),
  /** Groups with their offsets, and transactional ids. */
  COORDINATORS(0),
  /** The states of state machines, which can be loaded again. */
  MACHINES(20),
  /** The requests and responses in transit on the ports for clients. */
  REQUESTS(20),
  /** Records that were read for queries, recoveries and loads. */
  READS(10),
  /** Requests and records that are waiting to be processed or written to disk. */
  WRITES(15),
  TAIL_CACHE(10),
  /** Objects of backups and restores. */
  ARCHIVE(15),
  /** The key maps of compaction passes, and copies of indexes for checkpoints. */
  COMPACTION(10);

  final int percent;

  MemoryCategory(int percent) {
    this.percent = percent;
  }

  public boolean isResident() {
    return percent == 0;
  }

  /**
   * Returns the percentage of its pool that this category may use. State about clients is capped,
   * so that many short-lived clients cannot take the memory needed for indexes.
   */
  int percentOfPool() {
    return switch (this) {
      case PRODUCERS, COORDINATORS -> 40;
      case SESSIONS -> 10;
      default -> 100;
    };
  }

  /** Returns the category's name in metrics and messages. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the name of the pool that this category draws on. */
  public String poolName() {
    return isResident() ? "resident" : label();
  }
}
