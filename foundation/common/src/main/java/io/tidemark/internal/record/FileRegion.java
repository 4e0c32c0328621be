package io.tidemark.internal.record;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.List;

/**
 * Refers to an immutable range of bytes in a log's file, so that a fetch response can be sent from
 * the page cache to a socket without copying it through the heap.
 *
 * <p>The kernel sends the bytes unchecked, so the node verifies their checksums before it creates a
 * region. A corrupt file then starts a repair instead of failing the consumer.
 *
 * <p>A region does not keep its file open, so a slow consumer cannot prevent deleted files from
 * freeing their space. Its transfer fails instead.
 */
public record FileRegion(Source file, long position, int bytes) {
  /** Opens the file for one transfer. */
  public interface Source {
    long transfer(long position, long count, Target target) throws IOException;
  }

  /**
   * The destination of a transfer, which takes as many bytes as it can and returns their number.
   */
  public interface Target {
    long transferFrom(FileChannel file, long position, long count) throws IOException;
  }

  public static int totalBytes(List<FileRegion> regions) {
    int sum = 0;
    for (FileRegion region : regions) {
      sum += region.bytes;
    }
    return sum;
  }

  /**
   * Sends the regions in order, and stops when the target accepts no more bytes.
   *
   * @param alreadySentBytes the number of bytes that earlier calls have sent
   * @return the number of bytes that this call has sent
   * @throws IOException if the transfer fails, for example because a file was deleted or truncated
   */
  public static int transfer(List<FileRegion> regions, int alreadySentBytes, Target target)
      throws IOException {
    int sentBytes = alreadySentBytes;
    int regionEnd = 0;
    for (int i = 0; i < regions.size() && sentBytes >= regionEnd; i++) {
      FileRegion region = regions.get(i);
      regionEnd += region.bytes;
      int remainingBytes = regionEnd - sentBytes;
      if (remainingBytes > 0) {
        sentBytes +=
            (int)
                region.file.transfer(
                    region.position + region.bytes - remainingBytes, remainingBytes, target);
      }
    }
    return sentBytes - alreadySentBytes;
  }
}
