package io.tidemark.machines.internal.core.model;

import static java.util.concurrent.TimeUnit.DAYS;

/**
 * The application version of a state machine type, and its settings for caching, snapshots and
 * idempotency keys. Limits apply to each partition separately.
 *
 * @param version the version number that the application has declared for the type's code
 * @param maxInMemory how many state machines may stay in memory before some are passivated
 * @param idempotencyMs how long the reply to a command with an idempotency key is kept to answer
 *     retries
 * @param snapshotBytes how many bytes of events a state machine must at least write before its next
 *     snapshot is due
 * @param chunkBytes the size of the parts in which a large snapshot is written. States above this
 *     size are serialized on another thread
 * @param keyHashBits how many bits of each idempotency key's hash are indexed. Simulations use few
 *     bits to provoke collisions
 * @param compatibility which earlier versions must have computed the same states as this one
 */
public record MachineSettings(
    int version,
    int maxInMemory,
    long idempotencyMs,
    int snapshotBytes,
    int chunkBytes,
    int keyHashBits,
    ReleaseCompatibility compatibility) {
  /** The bits that the index of idempotency keys keeps: 12 select a bucket, and 32 are stored. */
  public static final int MAX_KEY_HASH_BITS = 44;

  public static final MachineSettings DEFAULT =
      new MachineSettings(
          /* version= */ 1,
          /* maxInMemory= */ Integer.MAX_VALUE,
          /* idempotencyMs= */ DAYS.toMillis(1),
          /* snapshotBytes= */ 4 << 10,
          /* chunkBytes= */ 128 << 10,
          MAX_KEY_HASH_BITS,
          ReleaseCompatibility.WITH_ALL_VERSIONS);

  public MachineSettings withVersion(int newVersion) {
    return new MachineSettings(
        newVersion,
        maxInMemory,
        idempotencyMs,
        snapshotBytes,
        chunkBytes,
        keyHashBits,
        compatibility);
  }

  public MachineSettings withMaxInMemory(int newMaxInMemory) {
    return new MachineSettings(
        version,
        newMaxInMemory,
        idempotencyMs,
        snapshotBytes,
        chunkBytes,
        keyHashBits,
        compatibility);
  }

  public MachineSettings withIdempotencyMs(long newIdempotencyMs) {
    return new MachineSettings(
        version,
        maxInMemory,
        newIdempotencyMs,
        snapshotBytes,
        chunkBytes,
        keyHashBits,
        compatibility);
  }

  public MachineSettings withKeyHashBits(int newKeyHashBits) {
    return new MachineSettings(
        version,
        maxInMemory,
        idempotencyMs,
        snapshotBytes,
        chunkBytes,
        newKeyHashBits,
        compatibility);
  }

  public MachineSettings withSnapshots(int newSnapshotBytes, int newChunkBytes) {
    return new MachineSettings(
        version,
        maxInMemory,
        idempotencyMs,
        newSnapshotBytes,
        newChunkBytes,
        keyHashBits,
        compatibility);
  }

  public MachineSettings withCompatibility(ReleaseCompatibility newCompatibility) {
    return new MachineSettings(
        version,
        maxInMemory,
        idempotencyMs,
        snapshotBytes,
        chunkBytes,
        keyHashBits,
        newCompatibility);
  }

  /**
   * Returns whether replaying events must give the states that the other version computed. For a
   * newer version, the answer is no, because its declarations are unknown here.
   */
  public boolean expectsSameStatesAs(int otherVersion) {
    return compatibility.sameStatesSince() <= otherVersion && otherVersion <= version;
  }

  /**
   * Returns whether to compare the hashes in an event. Those of a newer version count if it has no
   * schema change that is unknown here, unless the operator has accepted a rollback's differences.
   */
  public boolean comparesHashesOf(MachineRecords.StateCheck check) {
    return check.version() > version
        ? check.sameClassesSince() <= version && compatibility.isEnforced()
        : expectsSameStatesAs(check.version());
  }
}
