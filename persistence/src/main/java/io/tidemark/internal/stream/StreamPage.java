package io.tidemark.internal.stream;

import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive records of one stream, the newest first.
 *
 * @param offset of the newest one; the links give the others
 * @param next offset of the record after the page in the walk; −1 when the walk has ended
 * @param minOffset the highest keep-from that the walk has passed
 * @param batch the records, of which only the first has the key; empty for none
 */
public record StreamPage(long offset, long next, long minOffset, ByteBuffer batch) {
  public static final StreamPage EMPTY = new StreamPage(-1, -1, 0, ByteBuffer.allocate(0));

  /** The records with their offsets in the log, and with their key. */
  public List<Record> records() {
    List<Record> records = new ArrayList<>();
    if (batch.hasRemaining()) {
      RecordBatch parsed = RecordBatch.at(batch, batch.position());
      parsed.validate();
      long at = offset;
      for (Record it : parsed.records()) {
        ByteBuffer key = records.isEmpty() ? it.key() : records.get(0).key();
        records.add(new Record(at, it.timestamp(), key, it.value(), it.headers()));
        at = StreamLinkHeader.in(it.headers()).previous();
      }
    }
    return records;
  }
}
