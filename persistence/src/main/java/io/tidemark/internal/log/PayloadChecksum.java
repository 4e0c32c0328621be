package io.tidemark.internal.log;

import java.nio.ByteBuffer;

/**
 * Lets an Akka serializer supply the checksum of a serialized event to the journal. Record batches
 * already carry checksums, and combining those is cheaper than reading a large event again. If a
 * batch has been corrupted in memory since it was verified, a later read detects the mismatch just
 * like damage on disk.
 */
public interface PayloadChecksum {
  /**
   * Returns the CRC32C of an event's serialized form.
   *
   * @param event the event that was serialized
   * @param bytes contains the serialized event between the two positions
   */
  int checksum(Object event, ByteBuffer bytes, int from, int to);
}
