package io.tidemark.machines.internal.core.model;

/**
 * Says which earlier versions of a state machine type the running release must agree with. A stored
 * event keeps its meaning, so replaying it must give the state that any earlier version computed,
 * unless a {@code SchemaChange} has declared otherwise.
 *
 * @param sameClassesSince the version of the last schema change, or 1 if there is none. The hashes
 *     of older versions depend on the former names and types of fields
 * @param reproducibleSince the version of the last schema change after which older hashes may
 *     differ even with unchanged handlers, such as the removal of a field, or 1 if there is none
 * @param sameStatesSince the version of the last schema change that allows states to change, or 1
 *     if there is none
 * @param isEnforced whether a starting replica that finds a difference keeps its node from becoming
 *     ready
 */
public record ReleaseCompatibility(
    int sameClassesSince, int reproducibleSince, int sameStatesSince, boolean isEnforced) {
  /** The setting with the types for which an operator has turned the enforcement off. */
  public static final String SKIP_SETTING = "tidemark.skip-release-check";

  public static final ReleaseCompatibility WITH_ALL_VERSIONS =
      new ReleaseCompatibility(1, 1, 1, true);

  /** Returns the compatibility that remains after a schema change to the given version. */
  public ReleaseCompatibility afterSchemaChange(
      int version, boolean keepsHashesReproducible, boolean allowsStateChanges) {
    return new ReleaseCompatibility(
        Math.max(sameClassesSince, version),
        keepsHashesReproducible ? reproducibleSince : Math.max(reproducibleSince, version),
        allowsStateChanges ? Math.max(sameStatesSince, version) : sameStatesSince,
        isEnforced);
  }

  public ReleaseCompatibility withoutEnforcement() {
    return new ReleaseCompatibility(sameClassesSince, reproducibleSince, sameStatesSince, false);
  }
}
