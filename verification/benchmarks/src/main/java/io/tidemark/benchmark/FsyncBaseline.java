package io.tidemark.benchmark;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.HdrHistogram.Histogram;

/**
 * Measures the latency of a plain write and fsync in a preallocated file. This is the lower bound
 * for a durable write on the disk, against which {@link StorageBenchmark} compares Tidemark's local
 * journal.
 */
final class FsyncBaseline {
  private static final int FILE_BYTES = 16 << 20;

  private FsyncBaseline() {}

  /** Repeats a write and fsync for the given time, and returns the latencies in nanoseconds. */
  static Histogram run(Path parent, int bytes, Duration time) throws IOException {
    Path file = Files.createTempFile(parent, "bare-", ".fsync");
    Histogram latencies = new Histogram(3);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.allocateDirect(FILE_BYTES), 0);
      channel.force(true);
      ByteBuffer event = ByteBuffer.allocateDirect(bytes);
      long end = System.nanoTime() + time.toNanos();
      for (long at = 0; System.nanoTime() - end < 0; at += bytes) {
        long began = System.nanoTime();
        channel.write(event.clear(), at % (FILE_BYTES - bytes));
        channel.force(false);
        latencies.recordValue(System.nanoTime() - began);
      }
    } finally {
      Files.delete(file);
    }
    return latencies;
  }
}
