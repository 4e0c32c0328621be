package io.tidemark.internal.cli.records;

import static io.tidemark.internal.cli.records.LineParser.utf8;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ProducerRecord;
import io.tidemark.common.Header;
import io.tidemark.internal.text.UntrustedText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecordFormatsTest {
  private static final String TOPIC = "readings";
  private static final String CONTROLS = "\u001b[2J\r\n\u0000\u007f\u009b\u202e";

  private final LineParser json = new RecordJsonParser(TOPIC);

  @ParameterizedTest
  @ValueSource(longs = {0, 1_893_456_000_123L, Long.MAX_VALUE})
  void json_returns_every_combination_of_contents_exactly(long timestamp) throws IOException {
    List<byte[]> contents =
        Arrays.asList(
            null,
            new byte[0],
            "null".getBytes(UTF_8),
            ("\uFEFF\uFFFD \"Tür\" \\u0041 \\" + CONTROLS + "😀\uDB40\uDC01").getBytes(UTF_8),
            HexFormat.of().parseHex("00ff80"),
            HexFormat.of().parseHex("eda080"),
            HexFormat.of().parseHex("c080"));
    for (byte[] key : contents) {
      for (byte[] value : contents) {
        List<Header> headers =
            List.of(
                new Header("a", wrap(key)),
                new Header(CONTROLS, null),
                new Header("a", wrap(value)),
                new Header("", utf8("")));

        String line =
            format(
                new RecordJsonFormatter(),
                new ConsumerRecord<>(TOPIC, 2, 7, 8, 0, timestamp, key, value, headers));

        assertThat(line).matches(UntrustedText::isSafe);
        assertThat(json.parse(line))
            .isEqualTo(new ProducerRecord<>(TOPIC, -1, timestamp, wrap(key), wrap(value), headers));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"b\": [1.10, \"}\"] }", "[ ]", "12345678901234567890.10", "true"})
  void a_value_that_is_not_a_string_is_stored_as_it_was_written(String value) throws IOException {
    assertThat(json.parse("{\"key\":\"ü\", \"value\":  " + value + " , \"timestamp\":5}"))
        .isEqualTo(new ProducerRecord<>(TOPIC, -1, 5, utf8("ü"), utf8(value), List.of()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {"key":"a"}                                       | lacks the field 'value'
          {"vaule":"a"}                                     | no field 'vaule'
          {"value":"a","value":"b"}                         | Duplicate field
          {"value":"a","valueBase64":"YQ=="}                | both as text and in Base64
          {"valueBase64":"?"}                               | not valid Base64
          {"valueBase64":1234}                              | a string in Base64
          {"value":"\\ud800"}                               | surrogate
          {"value":"a"}{"value":"b"}                        | more than one JSON value
          {"value":"a"                                      | invalid JSON at column 13
          [{"value":"a"}]                                   | not a JSON object
          {"value":"a","timestamp":"2030-01-31T09:30:00"}   | 'timestamp'
          {"value":"a","timestamp":-1}                      | 'timestamp'
          {"value":"a","timestamp":1.5}                     | 'timestamp'
          {"value":"a","headers":{"a":"b"}}                 | must be an array
          {"value":"a","headers":["a"]}                     | must be an array
          {"value":"a","headers":[{"name":"a"}]}            | a header lacks the field 'value'
          {"value":"a","headers":[{"value":"a"}]}           | 'name'
          {"value":"a","headers":[{"key":"a","value":"b"}]} | 'key'
          """)
  void a_mistyped_record_is_rejected_with_its_reason(String line, String reason) {
    assertThatThrownBy(() -> json.parse(line))
        .isInstanceOf(BadLineException.class)
        .hasMessageContaining(reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          id         | {"a":{"id":"inner"}, "id":"T\\u00fcr", "b":[{"id":1}]} | Tür
          id         | {"id":12345678901234567890.10}                         | 12345678901234567890.10
          a/b.c      | {"a/b.c":"van-1"}                                      | van-1
          /device/id | {"id":"outer","device":{"id":"van-1"}}                 | van-1
          /ids/1     | {"ids":["a","b","c"]}                                  | b
          """)
  void the_key_comes_from_a_field_and_the_line_is_stored_unchanged(
      String field, String line, String key) throws IOException {
    assertThat(new KeyFieldParser(field, TOPIC).parse(line))
        .isEqualTo(new ProducerRecord<>(TOPIC, utf8(key), utf8(line)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{\"id\":null}",
        "{\"id\":{\"id\":1}}",
        "{\"id\":[1]}",
        "{\"id\":1,\"id\":2}",
        "{\"id\":1,\"a\":[",
        "{\"id\":1} {\"id\":2}",
        "id"
      })
  void a_line_without_exactly_one_key_is_rejected(String line) {
    assertThatThrownBy(() -> new KeyFieldParser("id", TOPIC).parse(line))
        .isInstanceOf(BadLineException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"1970-01-01T00:01:00Z", "1970-01-01 05:31+05:30"})
  void a_timestamp_may_have_any_zone_and_a_space_before_its_time(String time) throws IOException {
    assertThat(json.parse("{\"value\":null,\"timestamp\":\"" + time + "\"}").timestamp())
        .isEqualTo(60_000);
  }

  @Test
  void a_keyed_line_is_split_at_the_first_separator() throws IOException {
    LineParser parser = LineParser.keysBefore("::", TOPIC);

    assertThat(parser.parse("a::b::c"))
        .isEqualTo(new ProducerRecord<>(TOPIC, utf8("a"), utf8("b::c")));
    assertThatThrownBy(() -> parser.parse("a:b")).hasMessageContaining("separator '::'");
  }

  @Test
  void plain_lines_are_escaped_only_for_a_terminal() throws IOException {
    var record =
        new ConsumerRecord<>(
            TOPIC,
            0,
            0,
            1,
            0,
            0,
            "\u001bü".getBytes(UTF_8),
            "a\n\u009b".getBytes(UTF_8),
            List.of());

    assertThat(format(new PlainFormatter("\t", true), record))
        .isEqualTo("\\u001bü\ta\\u000a\\u009b");
    assertThat(format(new PlainFormatter("\t", false), record)).isEqualTo("\u001bü\ta\n\u009b");
  }

  private static String format(RecordFormatter formatter, ConsumerRecord<byte[], byte[]> record)
      throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    formatter.write(record, out);
    return out.toString(UTF_8);
  }

  private static @Nullable ByteBuffer wrap(byte @Nullable [] bytes) {
    return bytes == null ? null : ByteBuffer.wrap(bytes);
  }
}
