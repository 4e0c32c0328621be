package io.tidemark.internal.log.read;

import io.tidemark.internal.journal.files.DirectMemory;
import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.log.LogEvent.BatchesAppended;
import io.tidemark.internal.log.LogEvent.BatchesCleaned;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.LogState;
import io.tidemark.internal.log.index.TruncationHistory;
import io.tidemark.internal.record.CorruptRecordException;
import io.tidemark.internal.record.FileRegion;
import io.tidemark.internal.record.ParsedBatches;
import io.tidemark.internal.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Reads the one committed batch that contains an offset, for random access such as loading an
 * entity's records. The log's sparse index would require a scan of up to a MiB for each such read.
 * This class caches the file positions of all batches that a scan passes, so later reads nearby
 * take a single disk access. It is thread-safe.
 *
 * <p>Compaction or a repair can move batches, so a cached position is trusted only if the offset
 * and the checksum found there are right. Otherwise {@link BatchReader} reads the batch, and
 * reports any damage.
 */
public final class SingleBatchReader {
  /** The cache is cleared when it exceeds this many positions. Each takes 20 bytes of heap. */
  private static final int MAX_POSITIONS = 128 << 10;

  /** A scan continues this far after its batch, so that reads in ascending order gain, too. */
  private static final int AHEAD_BYTES = 128 << 10;

  private final JournalEntrySource source;
  private final String persistenceId;
  private final BatchReader reader;

  /**
   * The cached positions by first offset, valid until a compaction pass after {@link #pass} moves
   * the batches.
   */
  private final NavigableMap<Long, BatchPositions> runs = new TreeMap<>();

  private long pass;
  private int positions;

  public SingleBatchReader(JournalEntrySource source, String persistenceId) {
    this.source = source;
    this.persistenceId = persistenceId;
    this.reader = new BatchReader(source, persistenceId);
  }

  /**
   * Returns the batch that covers an offset; null when the log has none. Blocks on the disk.
   *
   * @param committed an offset above the wanted one, below which the log is never truncated
   * @throws IOException when the disk fails or an entry is damaged
   */
  public RecordBatch find(LogState log, long offset, long committed) throws IOException {
    if (offset < log.localStartOffset()) {
      return null;
    }
    BatchPositions run = runBefore(log, offset);
    if (run == null || offset >= run.endOffset) {
      run = scan(log, offset, committed, run);
    }
    RecordBatch found = run.read(offset);
    if (found != null) {
      return found;
    }
    forget(run);
    ByteBuffer read = reader.read(log, offset, offset + 1, 1);
    found = read.hasRemaining() ? RecordBatch.at(read, read.position()) : null;
    return found != null && found.baseOffset() <= offset ? found : null;
  }

  private BatchPositions scan(LogState log, long offset, long committed, BatchPositions before)
      throws IOException {
    BatchPositions run = new BatchPositions(log, offset, committed);
    long first = reader.firstEventFor(log, offset);
    if (first >= 0) {
      boolean continues = before != null && offset >= log.cleaning().end();
      source.read(persistenceId, continues ? Math.max(first, before.nextEvent) : first, run);
    }
    run.trim();
    keep(log, run);
    return run;
  }

  private synchronized BatchPositions runBefore(LogState log, long offset) {
    Map.Entry<Long, BatchPositions> found =
        log.cleaning().pass() == pass ? runs.floorEntry(offset) : null;
    return found == null ? null : found.getValue();
  }

  private synchronized void keep(LogState log, BatchPositions run) {
    if (log.cleaning().pass() > pass || positions > MAX_POSITIONS) {
      pass = Math.max(pass, log.cleaning().pass());
      positions = 0;
      runs.clear();
    }
    if (run.size > 0 && log.cleaning().pass() == pass) {
      runs.subMap(run.offsets[0], run.endOffset).clear();
      runs.put(run.offsets[0], run);
      // The run itself takes as much as ten positions.
      positions += run.size + 10;
    }
  }

  private synchronized void forget(BatchPositions run) {
    if (run.size > 0) {
      runs.remove(run.offsets[0], run);
    }
  }

  /** The positions of consecutive batches in one file. It changes only during its scan. */
  private static final class BatchPositions implements JournalEntrySource.Visitor {
    private final long wanted;
    private final long committed;

    /** Null after the scan. */
    private LogState log;

    private FileRegion.Source file;
    private long[] offsets = new long[16];
    private long[] starts = new long[16];
    private int[] lengths = new int[16];
    private int size;
    private long endOffset;
    private int bytesAhead;

    /** No earlier event has a batch after this run; 0 for a run of cleaned batches. */
    private long nextEvent;

    BatchPositions(LogState log, long wanted, long committed) {
      this.log = log;
      this.wanted = wanted;
      this.committed = committed;
    }

    /** A source without files has no positions. */
    @Override
    public boolean entry(long sequenceNr, ByteBuffer payload) {
      return false;
    }

    @Override
    public boolean entry(long sequenceNr, ByteBuffer payload, FileRegion stored) {
      if (sequenceNr > log.sequenceNr() || stored.file() != file && endOffset > wanted) {
        return false;
      }
      if (stored.file() != file) {
        file = stored.file();
        size = 0;
      }
      LogEvent event = LogEventCodec.decode(payload);
      boolean isCleaned = wanted < log.cleaning().end();
      if (event instanceof BatchesCleaned cleaned) {
        if (isCleaned && sequenceNr == log.cleaning().layout().placeOf(wanted).from()) {
          add(cleaned.content(), stored, TruncationHistory.NONE, sequenceNr);
        }
        return false;
      }
      if (event instanceof BatchesAppended appended && !isCleaned) {
        nextEvent = sequenceNr;
        add(appended.content(), stored, log.layout().truncations(), sequenceNr);
      }
      return !isCleaned
          && sequenceNr < log.sequenceNr()
          && endOffset < committed
          && bytesAhead < AHEAD_BYTES;
    }

    /** The batches are the last bytes of their event. */
    private void add(
        ParsedBatches batches, FileRegion event, TruncationHistory truncations, long sequenceNr) {
      long start = event.position() + event.bytes() - batches.buffer().remaining();
      for (RecordBatch batch : batches.list()) {
        if (batch.baseOffset() < committed && truncations.isLive(batch.baseOffset(), sequenceNr)) {
          if (size == offsets.length) {
            resize(2 * size);
          }
          offsets[size] = batch.baseOffset();
          starts[size] = start;
          lengths[size++] = batch.sizeInBytes();
          endOffset = batch.nextOffset();
          bytesAhead += batch.baseOffset() > wanted ? batch.sizeInBytes() : 0;
        }
        start += batch.sizeInBytes();
      }
    }

    void trim() {
      log = null;
      resize(size);
    }

    private void resize(int capacity) {
      offsets = Arrays.copyOf(offsets, capacity);
      starts = Arrays.copyOf(starts, capacity);
      lengths = Arrays.copyOf(lengths, capacity);
    }

    /** Returns null if the position is unknown or wrong. */
    RecordBatch read(long offset) {
      int found = Arrays.binarySearch(offsets, offset);
      int i = found >= 0 ? found : -found - 2;
      if (i < 0) {
        return null;
      }
      ByteBuffer bytes = ByteBuffer.allocate(lengths[i]);
      try {
        file.transfer(
            starts[i],
            lengths[i],
            (channel, at, count) ->
                DirectMemory.transfer(bytes, (slice, done) -> channel.read(slice, at + done)));
        RecordBatch batch = RecordBatch.at(bytes.flip(), 0);
        boolean covers = batch.baseOffset() == offsets[i] && offset < batch.nextOffset();
        return covers && batch.checksumMatches() ? batch : null;
      } catch (IOException | CorruptRecordException e) {
        // A pass or a repair may have replaced the file.
        return null;
      }
    }
  }
}
