package io.tidemark.common;

import java.time.Instant;
import java.util.UUID;

/**
 * Identifies a complete backup, which holds the committed state of a whole cluster at one instant.
 *
 * @param clusterId the ID of the cluster that was backed up
 * @param id a number that increases with each backup of that cluster
 * @param timeMs the time of the backup according to the majority of the nodes' clocks, in
 *     milliseconds since the epoch
 */
public record Backup(UUID clusterId, long id, long timeMs) {

  /** Returns {@link #timeMs} as an instant. */
  public Instant time() {
    return Instant.ofEpochMilli(timeMs);
  }
}
