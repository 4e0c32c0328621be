package io.tidemark.archive;

import io.tidemark.log.BinarySearch;
import io.tidemark.log.LogEvent.RemotePartInstalled;
import io.tidemark.record.Checksums;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatches;
import java.nio.ByteBuffer;

/**
 * An object whose trailer is read. It has whole batches as a fetch returns them, and then the
 * {@link Trailer}. Reads block, and throw an {@link ObjectStoreException} that names the object.
 */
public record ArchivedObject(PartitionFolder folder, ObjectName name, Trailer trailer) {

  public static ArchivedObject open(PartitionFolder folder, ObjectName name) {
    Trailer trailer = Trailer.decode(folder.get(name, name.bytes(), Integer.MAX_VALUE));
    if (trailer == null) {
      throw folder.damaged(name, "its trailer is cut off, or has a wrong checksum");
    }
    RemotePartInstalled state = trailer.state();
    if (state.endOffset() != name.end() || state.epochs().latest() != name.epoch()) {
      throw folder.damaged(name, "it has the content of another object");
    }
    return new ArchivedObject(folder, name, trailer);
  }

  public int ranges() {
    return trailer.ranges().size();
  }

  /** The range that has this offset of the object. */
  public int rangeOf(long offset) {
    return BinarySearch.first(trailer.ranges(), it -> it.end() > offset);
  }

  /** The batches of a range, from 0, after a check of all their bytes. */
  public ByteBuffer read(int index) {
    Trailer.Range range = trailer.ranges().get(index);
    ByteBuffer batches = folder.get(name, range.position(), range.bytes()).slice();
    if (batches.limit() != range.bytes()
        || Checksums.of(batches, 0, range.bytes()) != range.crc()) {
      throw folder.damaged(
          name,
          "the %d bytes at position %d have a wrong checksum"
              .formatted(range.bytes(), range.position()));
    }
    return batches;
  }

  /** Reads and checks every batch. */
  public void verify() {
    for (int i = 0; i < ranges(); i++) {
      for (RecordBatch batch : RecordBatches.list(read(i))) {
        if (!batch.checksumMatches()) {
          throw folder.damaged(
              name, "the batch at offset %d has a wrong checksum".formatted(batch.baseOffset()));
        }
      }
    }
  }

  /**
   * The event for a log whose local part begins at this object's end.
   *
   * @param range the log; it includes this object
   */
  public RemotePartInstalled installFor(LogRange range) {
    return new RemotePartInstalled(
        range.start(),
        name.end(),
        range.epochs().truncateFromStart(range.start()).truncateFromEnd(name.end()),
        trailer.state().producers());
  }
}
