package io.tidemark.internal.cli.demo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ByteLineReaderTest {
  private static final int BUFFER = 1 << 20;

  @TempDir private Path dir;

  @Test
  void an_empty_file_has_no_line() throws IOException {
    assertEquals(List.of(), linesOf("", 10));
  }

  @Test
  void a_newline_alone_is_read_as_an_empty_line() throws IOException {
    assertEquals(List.of("", ""), linesOf("\n\n", 10));
  }

  @Test
  void a_last_line_without_a_newline_is_read() throws IOException {
    assertEquals(List.of("a", "b"), linesOf("a\nb", 10));
  }

  @Test
  void a_trailing_newline_adds_no_empty_line() throws IOException {
    assertEquals(List.of("a", "b"), linesOf("a\nb\n", 10));
  }

  @Test
  void whitespace_and_invalid_utf8_bytes_are_returned_unchanged() throws IOException {
    assertEquals(List.of(" a\r", "\0", "\u00ff\u00fe"), linesOf(" a\r\n\0\n\u00ff\u00fe", 10));
  }

  @Test
  void a_line_of_exactly_the_maximum_length_is_read_in_full() throws IOException {
    assertEquals(List.of("abc", "d"), linesOf("abc\nd", 3));
  }

  @Test
  void an_overlong_line_is_truncated_to_the_limit_plus_one_byte_and_its_full_length_is_reported()
      throws IOException {
    Path file = Files.writeString(dir.resolve("file"), "abcdefgh\nx\n", ISO_8859_1);

    try (ByteLineReader lines = new ByteLineReader(file, 3)) {
      assertEquals("abcd", new String(lines.readLine(), ISO_8859_1));
      assertEquals(8, lines.lastLineLength());
      assertEquals("x", new String(lines.readLine(), ISO_8859_1));
      assertEquals(1, lines.lastLineLength());
    }
  }

  @Test
  void a_line_that_ends_at_or_near_the_buffer_boundary_is_read_intact() throws IOException {
    for (int around = -2; around <= 2; around++) {
      String first = "a".repeat(BUFFER + around);

      assertEquals(List.of(first, "", "b"), linesOf(first + "\n\nb", 2 * BUFFER));
      assertEquals(List.of(first), linesOf(first, 2 * BUFFER));
    }
  }

  @Test
  void a_line_that_spans_several_buffers_is_read_as_one_line() throws IOException {
    String first = "a".repeat(3 * BUFFER + 5);

    assertEquals(List.of(first, "b"), linesOf(first + "\nb", 4 * BUFFER));
    assertEquals(List.of("a".repeat(101), "b"), linesOf(first + "\nb", 100));
  }

  private List<String> linesOf(String content, int maxBytes) throws IOException {
    Path file = Files.writeString(dir.resolve("file"), content, ISO_8859_1);
    List<String> found = new ArrayList<>();
    try (ByteLineReader lines = new ByteLineReader(file, maxBytes)) {
      for (byte[] line = lines.readLine(); line != null; line = lines.readLine()) {
        found.add(new String(line, ISO_8859_1));
      }
    }
    return found;
  }
}
