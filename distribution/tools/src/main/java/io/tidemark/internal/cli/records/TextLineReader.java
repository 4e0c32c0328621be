package io.tidemark.internal.cli.records;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines of a text that are not blank, without line ends and byte order marks. {@link
 * java.io.BufferedReader} does not suffice, because it holds a line of any length, and reports
 * invalid bytes before it has returned the valid lines in front of them.
 *
 * <p>Invariant: all lines before a bad one are returned, and {@link #lineNumber} then names the bad
 * line.
 */
final class TextLineReader {
  private static final int BUFFER_SIZE = 1 << 16;
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  private final InputStream in;
  private final CharsetDecoder decoder;
  private final int maxChars;
  private final ByteBuffer bytes = ByteBuffer.allocate(BUFFER_SIZE).flip();
  private final CharBuffer chars = CharBuffer.allocate(BUFFER_SIZE).flip();

  /** The part of the current line that earlier fillings of {@link #chars} contained. */
  private final StringBuilder lineStart = new StringBuilder();

  private boolean followsCarriageReturn;

  /** How many CRs have directly followed the CR that has ended a line. */
  private long repeatedCarriageReturns;

  private boolean hasInputEnded;
  private boolean lacksLineEnd;
  private long lineNumber;
  private volatile long bytesRead;

  TextLineReader(InputStream in, Charset charset, int maxChars) {
    this.in = in;
    this.decoder = charset.newDecoder();
    this.maxChars = maxChars;
  }

  /** Returns the number of the line that was last returned or rejected, counted from 1. */
  long lineNumber() {
    return lineNumber;
  }

  /** Returns whether the line that was last returned has ended with the input, and may be cut. */
  boolean lacksLineEnd() {
    return lacksLineEnd;
  }

  /** Returns how far the input has been read. Any thread may call this. */
  long bytesRead() {
    return bytesRead;
  }

  /** Returns the next line that is not blank, or null at the end of the input. */
  @Nullable String next() throws IOException {
    for (String line = readLine(); line != null; line = readLine()) {
      // Files that were joined with cat have a byte order mark in the middle, too.
      String text = line.startsWith(BYTE_ORDER_MARK) ? line.substring(1) : line;
      if (text.indexOf(0) >= 0) {
        throw new BadLineException(
            "it contains a NUL character, so it is not text in %s. For UTF-16, add --encoding UTF-16LE or UTF-16BE"
                .formatted(decoder.charset()));
      }
      if (!text.isBlank()) {
        return text;
      }
    }
    return null;
  }

  private @Nullable String readLine() throws IOException {
    lineNumber++;
    lineStart.setLength(0);
    char[] buffer = chars.array();
    while (chars.hasRemaining() || decodeMore()) {
      int start = chars.position();
      if (followsCarriageReturn && buffer[start] == '\n') {
        start++;
        // Programs on Windows often write CR CR LF. Counting that as two lines would make
        // "tail -n +LINE" skip lines that are not stored.
        lineNumber -= repeatedCarriageReturns;
        followsCarriageReturn = false;
      }
      int limit = chars.limit();
      int end = start;
      while (end < limit && buffer[end] != '\n' && buffer[end] != '\r') {
        end++;
      }
      if (lineStart.length() + end - start > maxChars) {
        throw new BadLineException(
            "it has more than %s characters, which no record can hold".formatted(maxChars));
      }
      boolean endsAtCarriageReturn = end < limit && buffer[end] == '\r';
      boolean isRepeated = followsCarriageReturn && endsAtCarriageReturn && end == start;
      repeatedCarriageReturns = isRepeated ? repeatedCarriageReturns + 1 : 0;
      followsCarriageReturn = endsAtCarriageReturn;
      chars.position(Math.min(end + 1, limit));
      if (end < limit && lineStart.isEmpty()) {
        return new String(buffer, start, end - start);
      }
      lineStart.append(buffer, start, end - start);
      if (end < limit) {
        return lineStart.toString();
      }
    }
    lacksLineEnd = true;
    return lineStart.isEmpty() ? null : lineStart.toString();
  }

  /** Fills {@link #chars} with at least one character, or returns false at the input's end. */
  private boolean decodeMore() throws IOException {
    while (true) {
      CoderResult result = decoder.decode(bytes, chars.clear(), hasInputEnded);
      if (chars.flip().hasRemaining()) {
        // If invalid bytes follow these characters, the next call finds them again.
        return true;
      }
      if (result.isError()) {
        throw new BadLineException(
            "the byte 0x%02X is not valid %s here. Name the input's encoding with --encoding, such as windows-1252 or UTF-16"
                .formatted(bytes.get(bytes.position()), decoder.charset()));
      }
      if (hasInputEnded) {
        return false;
      }
      readBytes();
    }
  }

  @SuppressWarnings("NonAtomicVolatileUpdate") // Only the reading thread writes the count.
  private void readBytes() throws IOException {
    bytes.compact();
    int count = in.read(bytes.array(), bytes.position(), bytes.remaining());
    hasInputEnded = count < 0;
    bytesRead += Math.max(0, count);
    bytes.position(bytes.position() + Math.max(0, count)).flip();
  }
}
