package io.tidemark.internal.log.read;

import io.tidemark.internal.record.FileRegion;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Gives direct access to the serialized events of a persistence ID in the local journal. A
 * replica's records are stored in these events, and this interface lets {@link BatchReader} fetch
 * them without going through Akka's replay.
 */
@FunctionalInterface
public interface JournalEntrySource {

  /** Receives the events of a read, in order. */
  @FunctionalInterface
  interface Visitor {
    /**
     * Receives the bytes of one event, which are valid only during the call. Returns false to stop
     * the read.
     */
    boolean visit(long sequenceNr, ByteBuffer payload);

    /** Returns whether the visitor needs only a few KiB, so that reading ahead would be wasted. */
    default boolean isSmallRead() {
      return false;
    }

    /** Receives an event together with its location in a file, if the source knows the location. */
    default boolean visit(long sequenceNr, ByteBuffer payload, FileRegion location) {
      return visit(sequenceNr, payload);
    }
  }

  /**
   * Visits the acknowledged events in order, starting at {@code fromSequenceNr}. Skips deleted
   * events. Blocks on the disk.
   *
   * @throws IOException when the disk fails or an entry is damaged; the visitor has received the
   *     entries before it
   */
  void read(String persistenceId, long fromSequenceNr, Visitor visitor) throws IOException;

  /** Returns the sequence number of an event at or shortly before the one with the offset. */
  default long findEventNear(String persistenceId, OffsetSearch search) throws IOException {
    return search.fromSequenceNr();
  }

  /**
   * Reads the block to which the index leads for the offset, in one disk access. If the block lacks
   * the batch, the caller must {@link #read} the events.
   */
  default LoadedBlock readIndexed(String persistenceId, OffsetSearch search) throws IOException {
    return LoadedBlock.EMPTY;
  }
}
