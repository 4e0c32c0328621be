package io.tidemark.internal.memory;

import java.util.Locale;

/**
 * Names the things of which Tidemark stores only a limited amount, such as client sessions or
 * consumer groups. Components report how close they are to each limit through {@code
 * MemoryAccount.report}, so that metrics can warn an operator before requests are rejected.
 */
public enum CapacityLimit {
  SESSIONS,
  LOCK_CLAIMS,
  TRANSACTIONAL_IDS,
  GROUPS,
  GROUP_MEMBERS,
  GROUP_BYTES,
  GROUP_PARTITIONS,
  GROUP_OFFSETS;

  /** Returns the limit's name in metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
