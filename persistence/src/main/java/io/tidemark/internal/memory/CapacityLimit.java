package io.tidemark.internal.memory;

import java.util.Locale;

/** A limit of stored things. Their holders report it through {@code MemoryAccount.report}. */
public enum CapacityLimit {
  SESSIONS,
  OUTBOXES,
  LOCK_CLAIMS,
  TRANSACTIONAL_IDS,
  GROUPS,
  GROUP_MEMBERS,
  GROUP_BYTES,
  GROUP_PARTITIONS,
  GROUP_OFFSETS;

  /** Its name in metrics. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
