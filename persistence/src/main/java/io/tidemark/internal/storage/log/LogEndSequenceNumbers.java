package io.tidemark.internal.storage.log;

/**
 * Tracks how far the journal entries of one persistence ID ({@link SegmentLog}) have got on their
 * way to the disk. An entry is first appended in the page cache ({@code highest}), then flushed in
 * either the write-ahead file that many logs share or its segment file ({@code durable}), and
 * finally flushed in its segment file ({@code flushedInSegment}). Readers see it once it is {@code
 * acknowledged}, which the flush policy may allow before any flush.
 *
 * <p>Invariant: flushedInSegment ≤ durable ≤ highest. Callers hold the log's lock, except to read
 * {@link #acknowledged}.
 */
final class LogEndSequenceNumbers {
  /** The sequence number of the last entry that readers can see. */
  private volatile long acknowledged;

  /** The sequence number of the last appended entry. */
  private long highest;

  /**
   * The last sequence number that survives a power loss, because it is flushed in its segment or in
   * a write-ahead file.
   */
  private long durable;

  /** The last sequence number that is flushed in its segment. */
  private long flushedInSegment;

  /** The first sequence number of the next write. It is above highest + 1 after rejected events. */
  private long nextExpected;

  /** Records that recovery found this last sequence number, and flushed all entries up to it. */
  void resetTo(long lastSequenceNr) {
    highest = lastSequenceNr;
    durable = lastSequenceNr;
    flushedInSegment = lastSequenceNr;
  }

  /** Resets the expected sequence number, because a recovered actor continues at the log's end. */
  void resetNextExpected() {
    nextExpected = highest + 1;
  }

  void markAppended(long lastSequenceNr) {
    highest = lastSequenceNr;
  }

  /** Requires the next write to begin directly after this sequence number. */
  void expectAfter(long lastSequenceNr) {
    nextExpected = lastSequenceNr + 1;
  }

  /** Records that the entries up to this sequence number are flushed in a write-ahead file. */
  void markFlushedInWriteAheadLog(long sequenceNr) {
    durable = Math.max(durable, Math.min(sequenceNr, highest));
  }

  void markFlushedInSegment(long sequenceNr) {
    durable = Math.max(durable, sequenceNr);
    flushedInSegment = sequenceNr;
  }

  /** Makes the appended entries up to this sequence number visible to readers. */
  void acknowledge(long sequenceNr) {
    acknowledged = Math.max(acknowledged, Math.min(sequenceNr, highest));
  }

  /**
   * Sets the acknowledged end, even to a lower value, after a recovery or when the log starts again
   * empty.
   */
  void resetAcknowledged(long sequenceNr) {
    acknowledged = sequenceNr;
  }

  long acknowledged() {
    return acknowledged;
  }

  long highest() {
    return highest;
  }

  long durable() {
    return durable;
  }

  long flushedInSegment() {
    return flushedInSegment;
  }

  /** Rejects a write out of order, or a repeated one. */
  void rejectUnlessNext(String persistenceId, long firstSequenceNr) throws WriteRejectedException {
    if (firstSequenceNr != nextExpected) {
      throw new WriteRejectedException(
          "Log of [%s] expects sequence number %s next, but the write begins with %s. Probably two actors write with this persistence id; stop one of them."
              .formatted(persistenceId, nextExpected, firstSequenceNr));
    }
  }

  /**
   * Returns the highest sequence number that was acknowledged or flushed, and that a recovery must
   * therefore find.
   */
  long highestRequired() {
    return Math.max(acknowledged, durable);
  }

  /** Returns whether a power loss can remove acknowledged entries. */
  boolean hasUnflushedAcknowledgedEntries() {
    return acknowledged > durable;
  }
}
