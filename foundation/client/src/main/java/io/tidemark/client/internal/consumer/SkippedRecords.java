package io.tidemark.client.internal.consumer;

import akka.Done;
import io.tidemark.internal.protocol.group.CommittedOffset;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Holds the positions after the offsets of one partition that a consumer has passed without
 * emitting them, such as bad records and aborted transactions. The application cannot commit these
 * offsets, so the consumer does, unless a later record's commit covers them. This class is
 * thread-safe.
 *
 * <p>Invariants: a position is committed only after all records before it are processed. Its commit
 * never overlaps with that of a transaction with later offsets, which it could overwrite.
 */
public final class SkippedRecords {
  /** Bounds the memory if the application processes nothing. */
  private static final int MAX_POSITIONS = 1_000;

  /** A position, with the sequence number of the last record that was emitted before it. */
  private record Skip(long afterSequenceNumber, CommittedOffset position) {}

  private final OffsetGapDetector gapDetector;
  private final Deque<Skip> skips = new ArrayDeque<>();

  /** The highest sequence number that a transaction has begun to commit. */
  private long lastInTransaction;

  private CompletionStage<Done> lastCommit = CompletableFuture.completedFuture(Done.getInstance());

  public SkippedRecords(OffsetGapDetector gapDetector) {
    this.gapDetector = gapDetector;
  }

  /**
   * Notes that nothing is left to process between the last emitted record and this position. Only
   * the stream that emits the records may call this.
   */
  public synchronized void add(CommittedOffset position) {
    dropCoveredBy(gapDetector.lastProcessed());
    long lastEmitted = gapDetector.lastEmitted();
    if (skips.size() == MAX_POSITIONS
        || (!skips.isEmpty() && skips.getLast().afterSequenceNumber() == lastEmitted)) {
      skips.removeLast();
    }
    skips.add(new Skip(lastEmitted, position));
  }

  /**
   * Removes and returns the position that may be committed now, if there is one.
   *
   * @param commit the result of the caller's commit of that position
   */
  public synchronized @Nullable CommittedOffset poll(CompletionStage<Done> commit) {
    long lastProcessed = gapDetector.lastProcessed();
    dropCoveredBy(Math.max(lastProcessed, lastInTransaction));
    if (skips.isEmpty() || skips.getFirst().afterSequenceNumber() != lastProcessed) {
      return null;
    }
    lastCommit = commit;
    return skips.removeFirst().position();
  }

  private void dropCoveredBy(long sequenceNumber) {
    while (!skips.isEmpty() && skips.getFirst().afterSequenceNumber() < sequenceNumber) {
      skips.removeFirst();
    }
  }

  /**
   * Leaves the positions before this record to the transaction that is about to commit the record.
   *
   * @return the commit that must succeed before the transaction may commit
   */
  public synchronized CompletionStage<Done> yieldToTransaction(long sequenceNumber) {
    lastInTransaction = Math.max(lastInTransaction, sequenceNumber);
    return lastCommit;
  }
}
