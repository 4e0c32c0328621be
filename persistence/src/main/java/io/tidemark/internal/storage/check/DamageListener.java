package io.tidemark.internal.storage.check;

/**
 * Is notified when {@link StorageScrubber}, the background check of a node's files, finds a damaged
 * log or snapshot, so that the broker can start a repair. Implementations must not block.
 */
@FunctionalInterface
public interface DamageListener {
  /**
   * Handles an unreadable log or snapshot. Each pass of the background check reports the damage
   * again until it is repaired.
   *
   * @param damage the first damage in the log; later entries may be damaged too
   */
  void onDamage(String persistenceId, DamageReport damage);
}
