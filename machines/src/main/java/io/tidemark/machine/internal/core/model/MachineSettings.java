package io.tidemark.machine.internal.core.model;

/**
 * The application version of a state machine type, and its settings for caching, snapshots and
 * idempotency keys. Limits apply to each partition separately.
 *
 * @param version of the application's code
 * @param idempotencyMs how long the reply of an idempotency key is kept
 * @param snapshotBytes a snapshot needs at least this size of events since the last one
 * @param chunkBytes a larger state is serialized on another thread, and written in such chunks
 * @param keyHashBits of idempotency keys; simulations take few, so that keys collide
 */
public record MachineSettings(
    int version,
    int maxInMemory,
    long idempotencyMs,
    int snapshotBytes,
    int chunkBytes,
    int keyHashBits) {
  /** The bits that the index of idempotency keys keeps: 12 select a bucket, and 32 are stored. */
  public static final int MAX_KEY_HASH_BITS = 44;

  public static final MachineSettings DEFAULT =
      new MachineSettings(1, Integer.MAX_VALUE, 86_400_000, 4 << 10, 128 << 10, MAX_KEY_HASH_BITS);

  public MachineSettings withVersion(int other) {
    return new MachineSettings(
        other, maxInMemory, idempotencyMs, snapshotBytes, chunkBytes, keyHashBits);
  }

  public MachineSettings withMaxInMemory(int other) {
    return new MachineSettings(
        version, other, idempotencyMs, snapshotBytes, chunkBytes, keyHashBits);
  }

  public MachineSettings withIdempotencyMs(long other) {
    return new MachineSettings(version, maxInMemory, other, snapshotBytes, chunkBytes, keyHashBits);
  }

  public MachineSettings withKeyHashBits(int other) {
    return new MachineSettings(
        version, maxInMemory, idempotencyMs, snapshotBytes, chunkBytes, other);
  }

  public MachineSettings withSnapshots(int afterBytes, int inChunksOf) {
    return new MachineSettings(
        version, maxInMemory, idempotencyMs, afterBytes, inChunksOf, keyHashBits);
  }
}
