package io.tidemark.internal.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TextLineReaderTest {
  private static final int MAX_CHARS = 200_000;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Tür\n 😀 \n",
        "Tür\n 😀 ",
        "Tür\r\n 😀 \r\n",
        "Tür\r 😀 \r",
        "\uFEFFTür\r\n\uFEFF 😀 ",
        "\uFEFF\n\nTür\n \t\r\n\r\r\n 😀 \n\n\n"
      })
  void line_ends_byte_order_marks_and_blank_lines_do_not_change_the_lines(String text)
      throws IOException {
    byte[] bytes = text.getBytes(UTF_8);

    assertThat(readAll(readerOf(bytes, UTF_8))).containsExactly("Tür", " 😀 ");
    assertThat(readAll(new TextLineReader(byteByByte(bytes), UTF_8, MAX_CHARS)))
        .containsExactly("Tür", " 😀 ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"windows-1252", "UTF-16", "UTF-16LE", "UTF-32"})
  void another_encoding_is_read_when_it_is_named(Charset charset) throws IOException {
    assertThat(readAll(readerOf("Tür\r\n5 €".getBytes(charset), charset)))
        .containsExactly("Tür", "5 €");
  }

  @Test
  void line_numbers_count_blank_lines_and_a_split_crlf_once() throws IOException {
    var reader = new TextLineReader(byteByByte("a\r\n\r\n\nb".getBytes(UTF_8)), UTF_8, MAX_CHARS);

    assertThat(List.of(reader.next(), reader.lineNumber(), reader.next(), reader.lineNumber()))
        .containsExactly("a", 1L, "b", 4L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"\n", "\r\n", "\r", "\r\r\n", "\r\r\r\n"})
  void each_kind_of_line_end_counts_as_one_line(String lineEnd) throws IOException {
    byte[] bytes = String.join(lineEnd, "", "2", "3", "", "", "6", "7").getBytes(UTF_8);

    for (InputStream input : List.of(new ByteArrayInputStream(bytes), byteByByte(bytes))) {
      var reader = new TextLineReader(input, UTF_8, MAX_CHARS);
      for (long number : List.of(2L, 3L, 6L, 7L)) {
        assertThat(reader.next()).isEqualTo(String.valueOf(number));
        assertThat(reader.lineNumber()).isEqualTo(number);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"Tür, 0xFC", "ü, 0xFC", "truncated Ã, 0xC3"})
  void invalid_bytes_are_reported_for_their_line_after_all_earlier_lines(
      String lastLine, String badByte) throws IOException {
    var reader = readerOf(("valid\r\n".repeat(30_000) + lastLine).getBytes(ISO_8859_1), UTF_8);
    for (int line = 1; line <= 30_000; line++) {
      assertThat(reader.next()).isEqualTo("valid");
    }

    assertThatThrownBy(reader::next).hasMessageContainingAll(badByte, "UTF-8", "--encoding");
    assertThat(reader.lineNumber()).isEqualTo(30_001);
  }

  @Test
  void utf_16_without_a_byte_order_mark_is_not_mistaken_for_utf_8() {
    assertThatThrownBy(readerOf("van-1\n".getBytes(UTF_16LE), UTF_8)::next)
        .hasMessageContaining("UTF-16LE");
  }

  @Test
  void a_line_of_the_maximum_length_spans_several_buffers() throws IOException {
    String line = "€".repeat(MAX_CHARS);

    assertThat(readAll(readerOf((line + "\r\nb").getBytes(UTF_8), UTF_8)))
        .containsExactly(line, "b");
  }

  @Test
  void an_endless_line_is_rejected_as_soon_as_it_exceeds_the_limit() {
    InputStream endless =
        new ByteArrayInputStream(new byte[0]) {
          @Override
          public synchronized int read(byte[] buffer, int offset, int length) {
            Arrays.fill(buffer, offset, offset + length, (byte) 'x');
            return length;
          }
        };
    var reader = new TextLineReader(endless, UTF_8, MAX_CHARS);

    assertThatThrownBy(reader::next).hasMessageContaining("more than 200000 characters");
    assertThat(reader.bytesRead()).isLessThan(2 * MAX_CHARS);
  }

  private static TextLineReader readerOf(byte[] bytes, Charset charset) {
    return new TextLineReader(new ByteArrayInputStream(bytes), charset, MAX_CHARS);
  }

  private static InputStream byteByByte(byte[] bytes) {
    return new ByteArrayInputStream(bytes) {
      @Override
      public synchronized int read(byte[] buffer, int offset, int length) {
        return super.read(buffer, offset, 1);
      }
    };
  }

  private static List<String> readAll(TextLineReader reader) throws IOException {
    List<String> lines = new ArrayList<>();
    for (String line = reader.next(); line != null; line = reader.next()) {
      lines.add(line);
    }
    return lines;
  }
}
