package io.tidemark.internal.memory;

import com.typesafe.config.ConfigValueFactory;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Keeps file and socket I/O within a small {@code -XX:MaxDirectMemorySize}, such as the 10 MB that
 * buildpacks set. Akka's transport needs most of that, and exits the JVM if it gets none.
 *
 * <p>If the limit is below 256 MiB, Tidemark allocates its I/O buffers on the heap. That alone is
 * not enough, because the JDK copies a heap buffer through a direct buffer of the same size, which
 * each thread then keeps. So heap buffers are also read and written in small slices.
 */
public final class DirectMemory {
  private static final String OPTION = "-XX:MaxDirectMemorySize=";

  /** The JVM's limit on direct memory in bytes, or {@link Long#MAX_VALUE} if none was given. */
  public static final long LIMIT =
      parseLimit(ManagementFactory.getRuntimeMXBean().getInputArguments());

  /** Whether the limit is too small for Tidemark's buffer pools at their default sizes. */
  public static final boolean IS_SCARCE = LIMIT < (256 << 20);

  private static final int SLICE_BYTES = 16 << 10;

  /** One read or write of a channel. */
  public interface Transfer {
    /**
     * Reads into or writes from the slice, and returns the number of bytes transferred, or -1 at
     * the end of the input.
     *
     * @param transferredBytes how many bytes earlier slices have transferred
     */
    int apply(ByteBuffer slice, int transferredBytes) throws IOException;
  }

  private DirectMemory() {}

  /**
   * Returns the value of the last {@code -XX:MaxDirectMemorySize} option in bytes, or {@link
   * Long#MAX_VALUE} if there is none.
   */
  static long parseLimit(List<String> jvmOptions) {
    return jvmOptions.stream()
        .filter(it -> it.matches(OPTION + "[0-9]+[kKmMgGtT]?"))
        .map(it -> ConfigValueFactory.fromAnyRef(it.substring(OPTION.length())))
        .map(it -> it.atKey("limit").getBytes("limit"))
        .reduce((earlier, later) -> later)
        .orElse(Long.MAX_VALUE);
  }

  /** Returns a direct buffer, or a heap buffer if direct memory is scarce. */
  public static ByteBuffer allocate(int bytes) {
    return IS_SCARCE ? ByteBuffer.allocate(bytes) : ByteBuffer.allocateDirect(bytes);
  }

  /** Performs one read or write of the buffer, in small slices if direct memory is scarce. */
  public static int transfer(ByteBuffer buffer, Transfer transfer) throws IOException {
    return IS_SCARCE ? transferInSlices(buffer, transfer) : transfer.apply(buffer, 0);
  }

  /**
   * Transfers the buffer slice by slice, and stops after the first incomplete slice. Returns the
   * number of bytes transferred, or -1 if the input had already ended.
   */
  static int transferInSlices(ByteBuffer buffer, Transfer transfer) throws IOException {
    int transferredBytes = 0;
    int bytes = SLICE_BYTES;
    while (bytes == SLICE_BYTES && buffer.hasRemaining()) {
      ByteBuffer slice = buffer.slice(buffer.position(), Math.min(SLICE_BYTES, buffer.remaining()));
      bytes = transfer.apply(slice, transferredBytes);
      if (bytes < 0) {
        return transferredBytes == 0 ? bytes : transferredBytes;
      }
      buffer.position(buffer.position() + bytes);
      transferredBytes += bytes;
    }
    return transferredBytes;
  }
}
