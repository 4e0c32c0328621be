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
   * @param event the serialized event
   * @param bytes contains the event's payload
   * @return the CRC32C of the payload's bytes
   */
  int checksum(Object event, ByteBuffer bytes, int from, int to);
}
