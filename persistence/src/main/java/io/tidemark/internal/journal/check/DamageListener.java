package io.tidemark.internal.journal.check;

/** Receives reports about damage that the scrub finds. Must not block. */
@FunctionalInterface
public interface DamageListener {
  /**
   * Reports an unreadable log or snapshot. Each scrub reports it again until it is repaired.
   *
   * @param damage the first damage in the log; later entries may be damaged too
   */
  void damaged(String persistenceId, DamageReport damage);
}
