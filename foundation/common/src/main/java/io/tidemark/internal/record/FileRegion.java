package io.tidemark.internal.record;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.util.List;

/**
 * Refers to an immutable range of bytes in a log's file, so that a fetch response can be sent from
 * the page cache to a socket without copying it through the heap.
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

  public static int bytesOf(List<FileRegion> regions) {
    int sum = 0;
    for (FileRegion region : regions) {
      sum += region.bytes;
    }
    return sum;
  }

  /**
   * Sends the regions in order, and stops when the target accepts no more bytes.
   *
   * @param skipped the number of bytes that earlier calls have sent
   * @return the number of bytes that this call has sent
   * @throws IOException if the transfer fails, for example because a file was deleted or truncated
   */
  public static int transfer(List<FileRegion> regions, int skipped, Target target)
      throws IOException {
    int done = skipped;
    int end = 0;
    for (int i = 0; i < regions.size() && done >= end; i++) {
      FileRegion region = regions.get(i);
      end += region.bytes;
      int left = end - done;
      if (left > 0) {
        done += (int) region.file.transfer(region.position + region.bytes - left, left, target);
      }
    }
    return done - skipped;
  }
}
