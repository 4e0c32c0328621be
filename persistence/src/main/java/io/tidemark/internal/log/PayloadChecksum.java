package io.tidemark.internal.log;

import java.nio.ByteBuffer;

/**
 * A serializer that knows the checksum of a large payload without reading all of it again, because
 * parts of it already have checksums. If these parts have been damaged in memory since, a later
 * read detects that like damage on the disk.
 */
public interface PayloadChecksum {
  /**
   * @param event the serialized event
   * @param bytes contains the event's payload
   * @return the CRC32C of the payload's bytes
   */
  int checksum(Object event, ByteBuffer bytes, int from, int to);
}
