package io.tidemark.simulation.mutant;

import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.replica.model.DiskRead;
import io.tidemark.simulation.MutationPoints;

/**
 * Deliberate bugs in reading a log from disk: a retried request starts a second read, or an index
 * lookup confuses compacted batches with appended ones. Tests enable one {@link Mutant} at a time,
 * to prove that the simulator detects it.
 */
final class ReadMutants {
  private ReadMutants() {}

  static final class RetryReadsAgain extends MutationPoints {
    private long requests;

    @Override
    public DiskRead queued(DiskRead read) {
      return read.within(requests++);
    }
  }

  static final class IndexIgnoresCompaction extends MutationPoints {
    @Override
    public boolean canStartAt(OffsetSearch search, long sequenceNr, long offset, boolean cleaned) {
      return search.canStartAt(sequenceNr, offset, false);
    }
  }
}
