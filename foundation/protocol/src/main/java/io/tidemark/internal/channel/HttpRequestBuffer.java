package io.tidemark.internal.channel;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Collects what a client sends to the management port, and decides which bytes the HTTP server
 * gets. The server's own limits are too generous for strangers, and some headers escape them.
 *
 * <p>Invariant: the server gets at most {@link #MAX_BYTES} from a connection, and nothing before
 * the first request's headers are complete. This class is not thread-safe.
 */
final class HttpRequestBuffer {
  /** Leaves room for a browser's cookies, and for the API's long parameters. */
  static final int MAX_BYTES = 16 << 10;

  private static final Pattern LINE_BREAK = Pattern.compile("\r?\n");
  private static final Pattern END_OF_HEADERS = Pattern.compile("\n\r?\n");
  private static final Pattern REQUEST_LINE =
      Pattern.compile("([A-Z]++) ([^\\s?]++)\\S*+ HTTP/1\\.[01]\r?\n");

  private final Set<String> probePaths;
  private final StringBuilder unsent = new StringBuilder();
  private int receivedBytes;
  private boolean hasHeaders;
  private boolean isProbe;

  HttpRequestBuffer(Set<String> probePaths) {
    this.probePaths = probePaths;
  }

  /**
   * Adds the bytes of one read, and returns whether they have completed the request's headers.
   *
   * @throws IllegalArgumentException if the request is too large, is not HTTP/1, or has a target
   *     that is not ASCII
   */
  boolean add(ByteBuffer bytes) {
    count(bytes.remaining());
    if (isProbe) {
      return false;
    }
    int searchFrom = Math.max(0, unsent.length() - "\n\r".length());
    unsent.append(ISO_8859_1.decode(bytes));
    Matcher end = END_OF_HEADERS.matcher(unsent);
    if (hasHeaders || !end.find(searchFrom)) {
      return false;
    }
    hasHeaders = true;
    rewriteHeaders(end.end());
    return true;
  }

  private void count(int bytes) {
    receivedBytes += bytes;
    if (receivedBytes > MAX_BYTES) {
      throw new IllegalArgumentException(
          "the request has more than 16 KiB, including its headers and cookies");
    }
  }

  /**
   * Makes sure that the server, too, finds the headers complete. Otherwise it would wait for more
   * bytes, and the request would keep its slot.
   */
  private void rewriteHeaders(int headersEnd) {
    Matcher line = REQUEST_LINE.matcher(unsent);
    if (!line.lookingAt()) {
      throw new IllegalArgumentException("the request is neither HTTP/1.1 nor HTTP/1.0");
    }
    if (!US_ASCII.newEncoder().canEncode(line.group())) {
      throw new IllegalArgumentException(
          "the request's path or query has bytes that are not ASCII; percent-encode them");
    }
    isProbe = line.group(1).equals("GET") && probePaths.contains(line.group(2));
    if (isProbe) {
      // A health check needs no headers, and without them nobody can make it expensive to parse.
      String probe = "GET " + line.group(2) + " HTTP/1.1\r\nHost: localhost\r\n\r\n";
      unsent.replace(0, unsent.length(), probe);
    } else {
      // After the first byte of a UTF-8 sequence, the server would take a line break for the rest.
      byte[] ascii = unsent.substring(0, headersEnd).getBytes(US_ASCII);
      String headers = LINE_BREAK.matcher(new String(ascii, US_ASCII)).replaceAll("\r\n");
      count(headers.length() - headersEnd);
      unsent.replace(0, headersEnd, headers);
    }
  }

  boolean hasHeaders() {
    return hasHeaders;
  }

  /** Returns whether the request is for a health check. */
  boolean isProbe() {
    return isProbe;
  }

  /** Removes and returns the bytes for the server. Call it only after the headers are complete. */
  ByteBuffer takeUnsent() {
    ByteBuffer bytes = ByteBuffer.wrap(unsent.toString().getBytes(ISO_8859_1));
    unsent.setLength(0);
    return bytes;
  }
}
