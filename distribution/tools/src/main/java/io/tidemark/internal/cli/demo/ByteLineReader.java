package io.tidemark.internal.cli.demo;

import org.jspecify.annotations.Nullable;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads an input file of {@code tidemark demo} line by line, so that each line can be sent as a
 * record. It splits at {@code \n} without decoding or trimming, so binary files work, too. Overlong
 * lines are truncated to limit memory use.
 */
final class ByteLineReader implements AutoCloseable {
  private static final int BUFFER = 1 << 20;

  private final InputStream in;
  private final int maxBytes;
  private final byte[] buffer = new byte[BUFFER];
  private int position;
  private int end;
  private long length;

  /**
   * Opens the file.
   *
   * @param maxBytes the length above which a line is truncated; {@link #length} still reports its
   *     full size
   */
  ByteLineReader(Path file, int maxBytes) throws IOException {
    this.in = new BufferedInputStream(Files.newInputStream(file), 1);
    this.maxBytes = maxBytes;
  }

  /**
   * Returns the next line, truncated to {@code maxBytes + 1} bytes, or null at the end of the file.
   */
  byte @Nullable [] next() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    length = 0;
    boolean hasLine = false;
    while (position < end || fill()) {
      hasLine = true;
      int from = position;
      while (position < end && buffer[position] != '\n') {
        position++;
      }
      int found = position - from;
      length += found;
      int room = maxBytes + 1 - line.size();
      line.write(buffer, from, Math.min(found, room));
      if (position < end) {
        position++;
        return line.toByteArray();
      }
    }
    return hasLine ? line.toByteArray() : null;
  }

  /** Returns the length in bytes of the last line read, before truncation. */
  long length() {
    return length;
  }

  /** Reads the next bytes into the buffer, and returns false at the end of the file. */
  private boolean fill() throws IOException {
    position = 0;
    end = Math.max(0, in.read(buffer));
    return end > 0;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
