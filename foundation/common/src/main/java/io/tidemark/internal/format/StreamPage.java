package io.tidemark.internal.format;

import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * One size-limited portion of a key's history, such as an entity's events, as {@code StreamWalk}
 * reads it from a partition. It holds consecutive records of the key, newest first, and the
 * position at which to continue.
 *
 * @param offset the offset of the newest record; each record's header has the offset of the next
 *     older one
 * @param next the offset at which the next page begins; −1 if this is the last page
 * @param minOffset the key's records below this offset are superseded by those read so far
 * @param batch the records, of which only the first has the key; empty for none
 */
public record StreamPage(long offset, long next, long minOffset, ByteBuffer batch) {
  public static final StreamPage EMPTY =
      new StreamPage(/* offset= */ -1, /* next= */ -1, /* minOffset= */ 0, ByteBuffer.allocate(0));

  /** Decodes the page's records, newest first, and restores the key and the log offset of each. */
  public List<Record> records() {
    List<Record> records = new ArrayList<>();
    if (batch.hasRemaining()) {
      RecordBatch parsed = RecordBatch.at(batch, batch.position());
      parsed.validate();
      long recordOffset = offset;
      for (Record record : parsed.records()) {
        ByteBuffer key = records.isEmpty() ? record.key() : records.get(0).key();
        records.add(
            new Record(recordOffset, record.timestamp(), key, record.value(), record.headers()));
        recordOffset = StreamLinkHeader.requireIn(record.headers()).previousOffset();
      }
    }
    return records;
  }
}
