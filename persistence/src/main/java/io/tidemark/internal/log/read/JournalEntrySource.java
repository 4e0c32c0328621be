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

  /**
   * Receives the bytes of one event, which are valid only during the call. Returns false to stop.
   */
  @FunctionalInterface
  interface Visitor {
    boolean entry(long sequenceNr, ByteBuffer payload);

    /** Whether it needs only a few KiB, so that reading ahead would be wasted. */
    default boolean readsLittle() {
      return false;
    }

    /** The same from a source that knows where the payload is stored. */
    default boolean entry(long sequenceNr, ByteBuffer payload, FileRegion stored) {
      return entry(sequenceNr, payload);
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

  /** The last event up to this one that a read reaches without passing others; 0 when unknown. */
  default long indexedUpTo(String persistenceId, long sequenceNr) throws IOException {
    return sequenceNr;
  }
}
