package io.tidemark.internal.cli.demo;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads an input file of {@code tidemark demo} line by line, so that each line can be sent as a
 * record. It splits at {@code \n} without decoding or trimming, so binary files work, too. Overlong
 * lines are truncated to limit memory use.
 */
final class ByteLineReader implements AutoCloseable {
  private static final int BUFFER_BYTES = 1 << 20;

  private final InputStream in;
  private final int maxBytes;
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int position;
  private int limit;
  private long lastLineLength;

  /**
   * Opens the file.
   *
   * @param maxBytes the length above which a line is truncated; {@link #lastLineLength} still
   *     reports its full size
   */
  ByteLineReader(Path file, int maxBytes) throws IOException {
    this.in = new BufferedInputStream(Files.newInputStream(file), 1);
    this.maxBytes = maxBytes;
  }

  /**
   * Returns the next line, truncated to {@code maxBytes + 1} bytes, or null at the end of the file.
   */
  byte @Nullable [] readLine() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    lastLineLength = 0;
    boolean hasLine = false;
    while (position < limit || fillBuffer()) {
      hasLine = true;
      int from = position;
      while (position < limit && buffer[position] != '\n') {
        position++;
      }
      int scannedBytes = position - from;
      lastLineLength += scannedBytes;
      int remainingCapacity = maxBytes + 1 - line.size();
      line.write(buffer, from, Math.min(scannedBytes, remainingCapacity));
      if (position < limit) {
        position++;
        return line.toByteArray();
      }
    }
    return hasLine ? line.toByteArray() : null;
  }

  /** Returns the length in bytes of the last line read, before truncation. */
  long lastLineLength() {
    return lastLineLength;
  }

  /** Reads the next bytes into the buffer, and returns false at the end of the file. */
  private boolean fillBuffer() throws IOException {
    position = 0;
    limit = Math.max(0, in.read(buffer));
    return limit > 0;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
