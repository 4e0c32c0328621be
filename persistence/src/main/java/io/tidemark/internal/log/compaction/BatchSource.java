package io.tidemark.internal.log.compaction;

import java.nio.ByteBuffer;

/** Reads the log of a pass. It may block, and it throws when the disk fails. */
@FunctionalInterface
public interface BatchSource {
  /** Returns whole batches of the range [{@code from}, {@code limit}), at least one. */
  ByteBuffer read(long from, long limit, int maxBytes);
}
