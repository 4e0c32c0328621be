package io.tidemark.internal.storage.log;

import io.tidemark.internal.storage.files.DiskOperation;
import io.tidemark.internal.storage.segment.EncodedAtomicWrite;
import io.tidemark.internal.storage.segment.IndexFile;
import io.tidemark.internal.storage.segment.RepairedSegment;
import io.tidemark.internal.storage.segment.Segment;
import io.tidemark.internal.storage.segment.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Stores the serialized events (entries) of one persistence ID in a folder of append-only segment
 * files. Appending, flushing and acknowledging are separate steps, so that the journal can commit
 * the writes of many logs as a group. A write must continue at the next sequence number, which
 * stops a second actor with the same ID from corrupting the log.
 *
 * <p>After a failed write or flush, the log rejects all writes until {@link #recover} has checked
 * the files, because the state on disk is unknown. Readers see only acknowledged entries and need
 * no lock.
 */
public final class SegmentLog {
  /**
   * An atomic write that is in its segment in the page cache, but not flushed.
   *
   * @param position position of its entries in the segment
   * @param bytes the encoded entries with their checksums; the buffer is reused after the group
   *     commit
   * @param lastSequenceNr sequence number of the last entry
   */
  public record UnflushedWrite(
      SegmentLog log, Segment segment, long position, ByteBuffer bytes, long lastSequenceNr) {}

  /** Which of the journal's writer threads flushes a log. */
  public enum WriterChoice {
    /** The writer that the hash of the persistence ID selects, so that flushes run in parallel. */
    BY_HASH,
    /** The same writer as for all other such logs, so that their small writes share a flush. */
    SHARED
  }

  public final String persistenceId;
  private final Path folder;
  private final LogContext context;
  private final LogFiles files;
  private final LogFailure failure;
  private final LogEndSequenceNumbers logEnd = new LogEndSequenceNumbers();
  private final LogCheckpointWriter checkpoints;
  private final AtomicReference<WriterChoice> writerChoice = new AtomicReference<>();
  private boolean removed;

  /**
   * Held during a flush, so that a thread that finds nothing left to flush cannot return while
   * another thread is still flushing those entries.
   */
  private final Object flushLock = new Object();

  SegmentLog(String persistenceId, Path folder, LogContext context) {
    this.persistenceId = persistenceId;
    this.folder = folder;
    this.context = context;
    this.files = new LogFiles(persistenceId, folder, context);
    this.failure = new LogFailure(persistenceId, folder);
    this.checkpoints = new LogCheckpointWriter(persistenceId, folder, context.files());
  }

  /**
   * Opens the log, unless it is open and has not failed.
   *
   * @return the highest sequence number; 0 for a log that never had entries
   */
  public long recover() throws IOException {
    synchronized (flushLock) {
      synchronized (this) {
        openFiles();
        failure.clear();
        logEnd.resetNextExpected();
        return logEnd.highest();
      }
    }
  }

  /**
   * Flushes all acknowledged entries in their segment files. After an earlier I/O error, it first
   * checks the files and restores lost writes. Such a log still rejects writes until its persistent
   * actor has recovered.
   */
  public void flushOrRecover() throws IOException {
    synchronized (flushLock) {
      if (!failure.hasFailed()) {
        flush();
        return;
      }
      synchronized (this) {
        openFiles();
        failure.markFilesRepaired();
      }
    }
  }

  /**
   * Recovers the log's files if they are not open or have failed, and removes segments whose
   * entries are all deleted. The caller must hold both the flush lock and this object's lock.
   */
  private void openFiles() throws IOException {
    if (files.segments() == null || failure.needsRepair()) {
      files.open(logEnd, checkpoints::initialize);
      // The previous process may have crashed before it could record its newest segment.
      context.newSegments().add(persistenceId, this::checkpointIfSegmentIsNew);
      for (boolean more = true; more; ) {
        more = removeDeletedSegment();
      }
    }
  }

  /**
   * Moves the log's files away with the given operation, and resets the log to empty. Writes that
   * were already in progress are rejected.
   */
  public void resetToEmpty(DiskOperation removal) throws IOException {
    synchronized (flushLock) {
      synchronized (this) {
        files.moveAway(removal);
        failure.clear();
        checkpoints.initialize(LogCheckpoint.NONE);
        logEnd.resetTo(0);
        logEnd.resetAcknowledged(0);
        files.close();
      }
    }
  }

  /**
   * Moves the log's files away with the given operation, and closes the log for good. Background
   * tasks that still hold this object find an empty log that rejects writes.
   */
  void remove(DiskOperation removal) throws IOException {
    synchronized (flushLock) {
      synchronized (this) {
        resetToEmpty(removal);
        files.makePermanentlyEmpty();
        removed = true;
      }
    }
  }

  /** Opens the log if it was never opened. Does not repair a failed log. */
  void ensureOpen() throws IOException {
    if (files.segments() == null) {
      recover();
    }
  }

  /** Returns how many bytes of unfinished writes recoveries of this log have truncated. */
  public synchronized long truncatedBytes() {
    return files.truncatedBytes();
  }

  /**
   * Appends the entries to the last segment, without flushing them or making them visible to
   * readers.
   *
   * @param preallocate whether to fill the file with zeros beyond the write, which makes flushes
   *     after each write faster
   * @return where the entries were written; null if the events could not be serialized, so that the
   *     write only uses up their sequence numbers
   * @throws WriteRejectedException when the write does not follow the last sequence number, or the
   *     log has failed before; nothing was written
   * @throws IOException when the write failed; recovery then finds out how much of it is on disk
   */
  public @Nullable UnflushedWrite append(EncodedAtomicWrite write, boolean preallocate)
      throws IOException {
    ensureOpen();
    synchronized (this) {
      failure.rejectIfFailed();
      if (removed) {
        throw new WriteRejectedException("Log of [" + persistenceId + "] was deleted");
      }
      logEnd.rejectUnlessNext(persistenceId, write.firstSequenceNr());
      ByteBuffer entries = write.bytes();
      UnflushedWrite appended = null;
      if (entries != null) {
        appended = appendToSegment(write, entries, preallocate);
      }
      logEnd.expectAfter(write.lastSequenceNr());
      return appended;
    }
  }

  /**
   * Writes encoded entries to a segment, and adds them to its index. A failed write marks the log
   * as failed.
   */
  private UnflushedWrite appendToSegment(
      EncodedAtomicWrite write, ByteBuffer entries, boolean preallocate) throws IOException {
    SegmentChain chain = segmentsForWrite();
    try {
      Segment segment = chain.prepareAppend(write, entries, logEnd);
      long position = segment.append(entries, preallocate);
      segment.index.add(entries, position);
      if (position == SegmentHeader.SIZE) {
        context.newSegments().add(persistenceId, this::checkpointIfSegmentIsNew);
      }
      UnflushedWrite appended =
          new UnflushedWrite(this, segment, position, entries, write.lastSequenceNr());
      logEnd.markAppended(write.lastSequenceNr());
      return appended;
    } catch (IOException | RuntimeException | Error e) {
      throw markFailed(e);
    }
  }

  /**
   * Flushes everything that was appended before this call.
   *
   * @return the last flushed sequence number
   */
  public long flush() throws IOException {
    synchronized (flushLock) {
      List<Segment> unflushedSegments;
      SegmentChain chain;
      long lastSequenceNr;
      synchronized (this) {
        ensureOpen();
        failure.rejectIfFailed();
        chain = files.requireSegments();
        unflushedSegments = chain.drainUnflushedSegments();
        lastSequenceNr = logEnd.highest();
      }
      try {
        for (Segment segment : unflushedSegments) {
          segment.flush();
        }
        chain.directoryEntries().flush();
      } catch (IOException | RuntimeException | Error e) {
        if (hasUnflushedAcknowledgedEntries()) {
          files.recordFailedFlush();
        }
        throw markFailed(e);
      }
      synchronized (this) {
        failure.rejectIfFailed();
        logEnd.markFlushedInSegment(lastSequenceNr);
        return lastSequenceNr;
      }
    }
  }

  private synchronized boolean hasUnflushedAcknowledgedEntries() {
    return logEnd.hasUnflushedAcknowledgedEntries();
  }

  /**
   * Returns whether so many bytes are unflushed that the caller should start a flush before the
   * periodic one. Returns true only once for the same bytes.
   */
  synchronized boolean shouldStartEarlyFlush() {
    SegmentChain chain = files.segments();
    return chain != null && chain.shouldStartEarlyFlush();
  }

  /**
   * Flushes the directory entries of new segment files. This is needed even for writes that are in
   * a write-ahead file, which can restore the lost bytes of a segment but not a lost segment file.
   */
  public void flushDirectoryEntries() throws IOException {
    SegmentChain chain = segmentsForWrite();
    try {
      chain.directoryEntries().flush();
    } catch (IOException | RuntimeException | Error e) {
      throw markFailed(e);
    }
  }

  /** Returns the segments for a write in progress, or rejects it if the log has just been reset. */
  private SegmentChain segmentsForWrite() throws WriteRejectedException {
    SegmentChain chain = files.segments();
    if (chain == null) {
      throw new WriteRejectedException("Log of [" + persistenceId + "] was reset during the write");
    }
    return chain;
  }

  /** Records that entries up to the sequence number are flushed in a write-ahead file. */
  public synchronized void markFlushedInWriteAheadLog(long sequenceNr)
      throws WriteRejectedException {
    failure.rejectIfFailed();
    logEnd.markFlushedInWriteAheadLog(sequenceNr);
  }

  /**
   * Marks the log as failed, so that it rejects further writes, and returns the exception to throw.
   */
  private synchronized IOException markFailed(Throwable cause) {
    return failure.record(cause, logEnd.acknowledged());
  }

  /**
   * Makes entries up to the sequence number visible to readers.
   *
   * @throws WriteRejectedException when the log has failed meanwhile; recovery then finds out which
   *     entries it has
   */
  public synchronized void acknowledge(long sequenceNr) throws WriteRejectedException {
    failure.rejectIfFailed();
    logEnd.acknowledge(sequenceNr);
  }

  /** Returns whether the log is open, has not failed, and contains this sequence number. */
  public synchronized boolean contains(long sequenceNr) {
    return files.segments() != null && !failure.hasFailed() && sequenceNr <= logEnd.highest();
  }

  /** Returns whether the bytes fit without creating a new file. */
  public boolean hasRoomFor(int bytes) {
    SegmentChain chain = files.segments();
    Segment lastSegment = chain == null ? null : chain.lastSegment();
    return lastSegment != null && lastSegment.hasRoomFor(bytes);
  }

  /**
   * Decides which of the journal's writer threads serves this log, and returns the decision. The
   * first proposal is final, because a change of the thread could let a recovery overtake a queued
   * write.
   */
  public WriterChoice chooseWriter(WriterChoice proposed) {
    WriterChoice earlier = writerChoice.compareAndExchange(null, proposed);
    return earlier == null ? proposed : earlier;
  }

  public boolean hasFailed() {
    return failure.hasFailed();
  }

  public Path folder() {
    return folder;
  }

  /** Returns the last sequence number that readers can see. Opens the log if necessary. */
  public long acknowledgedSequenceNr() throws IOException {
    ensureOpen();
    return logEnd.acknowledged();
  }

  /** Returns the highest deleted sequence number, or 0 if there is none or the log is not open. */
  public long deletedSequenceNr() {
    return checkpoints.deletedSequenceNr();
  }

  /**
   * Returns the highest deleted sequence number, or 0 if there is none. Opens the log if necessary.
   */
  public long loadDeletedSequenceNr() throws IOException {
    ensureOpen();
    return deletedSequenceNr();
  }

  /**
   * Flushes the log and records its end, so that the next start need not read the entries before
   * it.
   */
  public void checkpoint() throws IOException {
    deleteTo(0);
  }

  /**
   * Writes a checkpoint if the stored one ends before the last segment, and returns whether it did.
   * A log that is closed or has failed is left alone.
   */
  boolean checkpointIfSegmentIsNew() throws IOException {
    synchronized (flushLock) {
      synchronized (this) {
        SegmentChain chain = files.segments();
        Segment last = chain == null ? null : chain.lastSegment();
        if (last == null
            || last.isEmpty()
            || checkpoints.coversStartOf(last)
            || failure.hasFailed()
            || !context.files().isUsable()) {
          return false;
        }
      }
      checkpoint();
      return true;
    }
  }

  /**
   * Flushes the log, and records durably that the entries up to the sequence number are deleted.
   * {@link #removeDeletedSegment} frees their disk space later, even after a restart.
   */
  void deleteTo(long sequenceNr) throws IOException {
    synchronized (flushLock) {
      ensureOpen();
      Segment lastSegment;
      LogCheckpoint checkpoint;
      synchronized (this) {
        long highestSequenceNr = logEnd.highest();
        lastSegment = files.requireSegments().lastSegment();
        checkpoint =
            LogCheckpoint.atEnd(
                Math.max(deletedSequenceNr(), Math.min(sequenceNr, highestSequenceNr)),
                highestSequenceNr,
                lastSegment);
      }
      flush();
      checkpoints.store(checkpoint);
      if (lastSegment != null) {
        IndexFile.write(lastSegment, context.failures());
      }
    }
  }

  /**
   * Removes the oldest segment if all of its entries are deleted. The log accepts writes meanwhile,
   * because a file system can take long to remove a large file.
   *
   * @return whether a segment was removed
   */
  boolean removeDeletedSegment() throws IOException {
    synchronized (flushLock) {
      return checkpoints.removeDeletedSegment(this::detachDeletedSegment);
    }
  }

  /**
   * Detaches and returns the oldest segment if all its entries are deleted, and otherwise returns
   * null.
   */
  private synchronized @Nullable Segment detachDeletedSegment() {
    // The log may have been quarantined between two steps of a background deletion.
    SegmentChain chain = files.segments();
    return chain == null ? null : chain.detachDeletedSegment(deletedSequenceNr(), logEnd.highest());
  }

  /** Returns the log's segments, or null if the log is not open. */
  @Nullable SegmentChain segments() {
    return files.segments();
  }

  /**
   * Passes acknowledged entries from the sequence number on to the reader, in order. It ends with
   * the last entry that was acknowledged at the call.
   */
  public void read(long fromSequenceNr, LogView.Reader reader) throws IOException {
    view().read(fromSequenceNr, reader);
  }

  /**
   * Returns a view for reading the entries that are acknowledged now. Opens the log if necessary.
   */
  LogView view() throws IOException {
    long lastSequenceNr = acknowledgedSequenceNr();
    SegmentChain chain = files.segments();
    if (chain == null) {
      // Another thread has just reset the log, so it has to be opened again.
      return view();
    }
    return new LogView(
        persistenceId,
        chain.byFirstSequenceNr(),
        checkpoints.deletedSequenceNr(),
        lastSequenceNr,
        context.indexCache(),
        context.failures());
  }

  /** Throws {@link DamagedLogException} if a segment's file is missing or has a wrong header. */
  public void checkFiles() throws IOException {
    view().checkFiles();
  }

  /** Returns whether the files are recovered, so that the log knows its segments and its end. */
  public synchronized boolean isOpen() {
    return files.segments() != null && !failure.needsRepair();
  }

  /**
   * Flushes the log, and makes the next write begin a new segment.
   *
   * @return the last sequence number in the finished segments, which a repair can now replace
   */
  public long sealLastSegment() throws IOException {
    long lastSequenceNr;
    synchronized (this) {
      lastSequenceNr = logEnd.highest();
      SegmentChain chain = files.segments();
      if (chain == null) {
        throw new IOException("Log of [" + persistenceId + "] was reset during its repair");
      }
      chain.sealLastSegment();
    }
    flushOrRecover();
    return lastSequenceNr;
  }

  /**
   * Rewrites the {@link LogCheckpoint} file during a repair. An open log knows its checkpoint, and
   * ignores the argument.
   *
   * @param fallback the checkpoint to write if the log cannot be opened
   */
  public void restoreCheckpoint(LogCheckpoint fallback) throws IOException {
    synchronized (flushLock) {
      checkpoints.restore(isOpen() ? null : fallback);
    }
  }

  /** Puts a repaired segment in the place of the segments with the same entries. */
  public void replaceSegment(RepairedSegment repaired) throws IOException {
    synchronized (flushLock) {
      synchronized (this) {
        if (repaired.lastSequenceNr() <= deletedSequenceNr()) {
          // The entries were deleted during the repair, so their file must not come back.
          return;
        }
        if (removed
            || (isOpen()
                && !files
                    .requireSegments()
                    .hasSegmentEndingAt(repaired.lastSequenceNr(), logEnd.highest()))) {
          throw new IOException("Log of [" + persistenceId + "] has changed during its repair");
        }
        try {
          files.replaceSegment(repaired);
        } catch (IOException | RuntimeException | Error e) {
          throw markFailed(e);
        }
      }
    }
  }

  /**
   * Puts a copy with the same offsets in each entry in the place of a segment.
   *
   * @throws IOException if the segment was deleted or repaired while it was being copied
   */
  void replaceWithCopy(Segment original, RepairedSegment copy) throws IOException {
    synchronized (flushLock) {
      synchronized (this) {
        if (!hasSegment(original)) {
          throw new IOException(original.file + " was removed while it was being copied");
        }
        original.markEquivalentReplacement();
        replaceSegment(copy);
      }
    }
  }

  private boolean hasSegment(Segment segment) {
    return isOpen()
        && files.requireSegments().byFirstSequenceNr().get(segment.header.firstSequenceNr())
            == segment;
  }

  /**
   * Flushes the log and records its end. After that, damage at the end cannot be mistaken for an
   * unfinished write.
   *
   * @return false when this fails, so that unflushed entries may be lost
   */
  boolean close() {
    if (files.segments() == null) {
      return true;
    }
    try {
      if (failure.hasFailed()) {
        flushOrRecover();
      } else {
        checkpoint();
      }
      return true;
    } catch (IOException e) {
      markFailed(e);
      return false;
    }
  }
}
