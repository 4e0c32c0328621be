package io.tidemark.internal.storage.log;

import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.read.LoadedBlock;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordSlice;
import io.tidemark.internal.storage.segment.EntryCursor;
import io.tidemark.internal.storage.segment.IndexFile;
import io.tidemark.internal.storage.segment.IndexRow;
import io.tidemark.internal.storage.segment.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A small byte range of a journal segment file that, according to the file's index, contains the
 * record at a given offset. Reading only this range makes it cheap to load a single record, such as
 * one event of an entity.
 *
 * <p>Invariant: a batch is returned only if its checksums are right, and the log's state confirms
 * that it was neither truncated nor replaced by compaction. If the index is wrong, the caller gets
 * no batch and falls back to a slower read.
 */
record IndexedBlock(Segment segment, IndexRow row) {

  /**
   * Looks up the block that should contain the searched offset in the segments' indexes. Returns
   * null if no index has a row at or before that offset.
   */
  static @Nullable IndexedBlock find(LogView log, OffsetSearch search) {
    IndexedBlock found = null;
    for (var entry = log.segments().floorEntry(search.fromSequenceNr());
        entry != null && entry.getKey() < search.untilSequenceNr();
        entry = log.segments().higherEntry(entry.getKey())) {
      IndexRow row =
          IndexFile.lookUp(
              entry.getValue(), log.indexCache(), log.failures(), index -> index.rowFor(search));
      if (row == null) {
        break;
      }
      found = new IndexedBlock(entry.getValue(), row);
    }
    return found;
  }

  /** Reads the block from the disk. The result is empty if the block is unreadable. */
  LoadedBlock read() {
    ByteBuffer buffer = ByteBuffer.allocate(row.length());
    try {
      RecordSlice slice = row.slice();
      return slice == null ? readEntries(buffer) : readSlice(slice, buffer);
    } catch (IOException e) {
      // Compaction or a repair may have replaced the file. If the file is really unreadable, the
      // caller's slower fallback read reports the error.
      return LoadedBlock.EMPTY;
    }
  }

  /** Reads a block that is a part of one large journal entry. */
  private LoadedBlock readSlice(RecordSlice slice, ByteBuffer buffer) throws IOException {
    segment.read(buffer, row.position() + slice.position());
    buffer.flip();
    return search -> {
      RecordBatch batch = slice.batchAt(buffer, search.offset());
      return batch != null && search.matches(row.sequenceNr(), batch, row.compacted())
          ? batch
          : null;
    };
  }

  /** Reads a block that consists of whole journal entries, up to the first damaged entry. */
  private LoadedBlock readEntries(ByteBuffer buffer) throws IOException {
    var cursor = new EntryCursor(segment, row.position(), row.position() + row.length(), buffer);
    if (!cursor.fillBuffer()) {
      return LoadedBlock.EMPTY;
    }
    List<StoredBatch> batches = new ArrayList<>();
    while (cursor.advance()) {
      ByteBuffer event = cursor.payload();
      int position = LogEventCodec.positionOfBatches(event, 0, event.limit());
      while (position >= 0 && position < event.limit()) {
        RecordBatch batch = RecordBatch.at(event, position);
        batches.add(
            new StoredBatch(cursor.sequenceNr(), batch, LogEventCodec.isCompacted(event, 0)));
        position += batch.sizeInBytes();
      }
    }
    return search -> {
      for (StoredBatch stored : batches) {
        if (search.matches(stored.sequenceNr(), stored.batch(), stored.isCompacted())) {
          return stored.batch();
        }
      }
      return null;
    };
  }

  /** A batch together with the journal entry that contains it. */
  private record StoredBatch(long sequenceNr, RecordBatch batch, boolean isCompacted) {}
}
