package io.tidemark.internal.cli.records;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.tidemark.client.ProducerRecord;
import io.tidemark.common.Header;
import io.tidemark.internal.cli.client.PositionConverter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines that {@link RecordJsonFormatter} writes.
 *
 * <p>Invariant: a mistyped line is an error, and never a record with a missing part. Unknown fields
 * are rejected, and a tombstone needs an explicit null.
 */
record RecordJsonParser(String topic) implements LineParser {
  /** A key or a value, which is given either as text or in Base64. */
  private static final class Content {
    private @Nullable ByteBuffer bytes;
    private boolean isGiven;

    void read(JsonParser parser, String line, boolean isBase64) throws IOException {
      if (isGiven) {
        throw invalid(parser, "the same content must not be given both as text and in Base64");
      }
      isGiven = true;
      if (parser.currentToken() != JsonToken.VALUE_NULL) {
        bytes = isBase64 ? decodeBase64(parser) : LineParser.utf8(readText(parser, line));
      }
    }

    @Nullable ByteBuffer require(String owner) throws BadLineException {
      if (!isGiven) {
        throw new BadLineException(
            owner + " lacks the field 'value'; to store no value, write \"value\":null");
      }
      return bytes;
    }
  }

  @Override
  public ProducerRecord<ByteBuffer, ByteBuffer> parse(String line) throws IOException {
    return JsonLine.parse(line, parser -> readRecord(parser, line));
  }

  private ProducerRecord<ByteBuffer, ByteBuffer> readRecord(JsonParser parser, String line)
      throws IOException {
    Content key = new Content();
    Content value = new Content();
    long timestamp = ProducerRecord.SEND_TIME;
    List<Header> headers = List.of();
    for (String field = parser.nextFieldName(); field != null; field = parser.nextFieldName()) {
      parser.nextToken();
      switch (field) {
        case "key", "keyBase64" -> key.read(parser, line, field.equals("keyBase64"));
        case "value", "valueBase64" -> value.read(parser, line, field.equals("valueBase64"));
        case "timestamp" -> timestamp = readTimestamp(parser);
        case "headers" -> headers = readHeaders(parser, line);
        // They say where the record was read, and the target topic may have other partitions.
        case "partition", "offset" -> parser.skipChildren();
        default ->
            throw new BadLineException(
                "a record has no field '%s'. --json reads what 'consume --json' prints. To store each line as a value, omit --json"
                    .formatted(field));
      }
    }
    return new ProducerRecord<>(
        topic,
        ProducerRecord.ANY_PARTITION,
        timestamp,
        key.bytes,
        value.require("the record"),
        headers);
  }

  private static List<Header> readHeaders(JsonParser parser, String line) throws IOException {
    List<Header> headers = new ArrayList<>();
    if (parser.isExpectedStartArrayToken()) {
      while (parser.nextToken() == JsonToken.START_OBJECT) {
        headers.add(readHeader(parser, line));
      }
    }
    if (parser.currentToken() != JsonToken.END_ARRAY) {
      throw new BadLineException("'headers' must be an array of objects with a name and a value");
    }
    return headers;
  }

  private static Header readHeader(JsonParser parser, String line) throws IOException {
    String name = null;
    Content value = new Content();
    for (String field = parser.nextFieldName(); field != null; field = parser.nextFieldName()) {
      boolean isString = parser.nextToken() == JsonToken.VALUE_STRING;
      switch (field) {
        case "name" -> name = isString ? JsonLine.textOf(parser) : null;
        case "value", "valueBase64" -> value.read(parser, line, field.equals("valueBase64"));
        default -> throw invalid(parser, "a header has only 'name', and 'value' or 'valueBase64'");
      }
      parser.skipChildren();
    }
    if (name == null) {
      throw new BadLineException("a header lacks a string in the field 'name'");
    }
    return new Header(name, value.require("a header"));
  }

  /** Returns a string's content, and any other JSON value as it stands in the line. */
  private static String readText(JsonParser parser, String line) throws IOException {
    if (parser.currentToken().isScalarValue()) {
      return JsonLine.textOf(parser);
    }
    int start = (int) parser.currentTokenLocation().getCharOffset();
    parser.skipChildren();
    return line.substring(start, (int) parser.currentTokenLocation().getCharOffset() + 1);
  }

  private static ByteBuffer decodeBase64(JsonParser parser) throws IOException {
    if (parser.currentToken() != JsonToken.VALUE_STRING) {
      throw invalid(parser, "it must be a string in Base64");
    }
    try {
      return ByteBuffer.wrap(Base64.getDecoder().decode(parser.getText()));
    } catch (IllegalArgumentException e) {
      throw invalid(parser, "it is not valid Base64");
    }
  }

  private static long readTimestamp(JsonParser parser) throws IOException {
    if (parser.currentToken() == JsonToken.VALUE_NULL) {
      return ProducerRecord.SEND_TIME;
    }
    String allowed =
        "it must be a time from 1970 on, such as \"2030-01-31T09:30:00Z\", or its milliseconds since then";
    try {
      long millis =
          parser.currentToken() == JsonToken.VALUE_NUMBER_INT
              ? parser.getLongValue()
              : PositionConverter.parseTime(parser.getText()).toEpochMilli();
      if (millis < 0) {
        throw invalid(parser, allowed);
      }
      return millis;
    } catch (DateTimeException | ArithmeticException e) {
      throw invalid(parser, allowed);
    }
  }

  private static BadLineException invalid(JsonParser parser, String reason) throws IOException {
    return new BadLineException("the field '%s': %s".formatted(parser.currentName(), reason));
  }
}
