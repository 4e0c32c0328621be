package io.tidemark.benchmark;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.IntStream;

/**
 * Fills the host's free memory with page cache before a throughput benchmark, as on a server that
 * has been running for a while.
 *
 * <p>A virtual machine may have to obtain free memory from its hypervisor page by page, which costs
 * several times as much as writing to that memory and would dominate the result. After this class
 * has read a sparse file as large as the memory, writes reuse cached pages instead.
 */
final class UsedMemory {
  private static final int READERS = 2;
  private static final int CHUNK = 1 << 20;

  private final Path holes;
  private final long bytes;

  /**
   * @param holes where to create the sparse file, which takes no disk space
   */
  UsedMemory(Path holes) throws IOException {
    this.holes = holes;
    // Fill all memory, because the kernel would hand out any remaining free pages first.
    this.bytes =
        ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getTotalMemorySize();
    try (RandomAccessFile file = new RandomAccessFile(holes.toFile(), "rw")) {
      file.setLength(bytes);
    }
  }

  /** Reads the whole sparse file, only to bring its pages into the page cache. */
  void fill() {
    long each = bytes / READERS;
    IntStream.range(0, READERS).parallel().forEach(it -> read(it * each, (it + 1) * each));
  }

  private void read(long from, long to) {
    ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK);
    try (FileChannel channel = FileChannel.open(holes, StandardOpenOption.READ)) {
      for (long at = from; at < to; at += CHUNK) {
        channel.read(chunk.clear(), at);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
