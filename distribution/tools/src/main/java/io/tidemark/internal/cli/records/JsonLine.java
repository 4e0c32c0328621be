package io.tidemark.internal.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import java.io.IOException;

/**
 * Parses a line that must be exactly one JSON object. It rejects whatever a lenient parser would
 * drop or alter: a repeated field, text after the object, and half of a surrogate pair.
 */
final class JsonLine {
  /** The limit on a line's length also bounds its strings. */
  static final JsonFactory FACTORY =
      JsonFactory.builder()
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .streamReadConstraints(
              StreamReadConstraints.builder().maxStringLength(Integer.MAX_VALUE).build())
          .build();

  /** Reads an object whose opening brace is the current token, up to its closing brace. */
  interface ObjectReader<T> {
    T read(JsonParser parser) throws IOException;
  }

  private JsonLine() {}

  static <T> T parse(String line, ObjectReader<T> reader) throws IOException {
    try (JsonParser parser = FACTORY.createParser(line)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new BadLineException("it is not a JSON object; put one object on each line");
      }
      T result = reader.read(parser);
      if (parser.nextToken() != null) {
        throw new BadLineException("it has more than one JSON value");
      }
      return result;
    } catch (JsonProcessingException e) {
      String column = e.getLocation() == null ? "" : " at column " + e.getLocation().getColumnNr();
      throw new BadLineException("invalid JSON%s: %s".formatted(column, e.getOriginalMessage()));
    }
  }

  /** Returns the current token's text, if it can be stored as UTF-8. */
  static String textOf(JsonParser parser) throws IOException {
    String text = parser.getText();
    for (int i = 0; i < text.length(); i++) {
      if (Character.isSurrogate(text.charAt(i))) {
        if (UTF_8.newEncoder().canEncode(text)) {
          break;
        }
        throw new BadLineException(
            "the field '%s' has half of a surrogate pair".formatted(parser.currentName()));
      }
    }
    return text;
  }
}
