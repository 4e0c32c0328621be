package io.tidemark.internal.journal.log;

import io.tidemark.internal.journal.segment.EntryCursor;
import io.tidemark.internal.journal.segment.IndexFile;
import io.tidemark.internal.journal.segment.IndexRow;
import io.tidemark.internal.journal.segment.Segment;
import io.tidemark.internal.log.LogEventCodec;
import io.tidemark.internal.log.read.OffsetSearch;
import io.tidemark.internal.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;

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

  /** Returns null if no index has a row at or before the offset. */
  static IndexedBlock find(LogView log, OffsetSearch search) {
    IndexedBlock found = null;
    for (var entry = log.segments().floorEntry(search.from());
        entry != null && entry.getKey() < search.until();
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

  /** Returns null if the block is unreadable, or does not have the batch. */
  RecordBatch read(OffsetSearch search) {
    ByteBuffer buffer = ByteBuffer.allocate(row.length());
    try {
      return row.slice() == null ? readEntries(search, buffer) : readSlice(search, buffer);
    } catch (IOException e) {
      // Compaction or a repair may have replaced the file. If the file is really unreadable, the
      // caller's slower fallback read reports the error.
      return null;
    }
  }

  private RecordBatch readSlice(OffsetSearch search, ByteBuffer buffer) throws IOException {
    segment.read(buffer, row.position() + row.slice().position());
    RecordBatch batch = row.slice().batchAt(buffer.flip(), search.offset());
    return batch != null && search.matches(row.sequenceNr(), batch, row.cleaned()) ? batch : null;
  }

  private RecordBatch readEntries(OffsetSearch search, ByteBuffer buffer) throws IOException {
    var cursor = new EntryCursor(segment, row.position(), row.position() + row.length(), buffer);
    while (cursor.advance()) {
      ByteBuffer event = cursor.payload();
      int at = LogEventCodec.positionOfBatches(event, 0, event.limit());
      while (at >= 0 && at < event.limit()) {
        RecordBatch batch = RecordBatch.at(event, at);
        if (search.matches(cursor.sequenceNr(), batch, LogEventCodec.isCleaned(event, 0))) {
          return batch;
        }
        at += batch.sizeInBytes();
      }
    }
    return null;
  }
}
