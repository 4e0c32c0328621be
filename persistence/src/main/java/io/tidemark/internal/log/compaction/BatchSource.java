package io.tidemark.internal.log.compaction;

import java.nio.ByteBuffer;

/**
 * Supplies the record batches of a replica's log to compaction and to uploads, so that their logic
 * does not depend on files and can run in a simulation. A read may block, and throws an unchecked
 * exception if the disk fails.
 */
@FunctionalInterface
public interface BatchSource {
  /** Returns whole batches of the range [{@code fromOffset}, {@code limitOffset}), at least one. */
  ByteBuffer read(long fromOffset, long limitOffset, int maxBytes);
}
