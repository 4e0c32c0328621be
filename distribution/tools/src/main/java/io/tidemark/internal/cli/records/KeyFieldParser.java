package io.tidemark.internal.cli.records;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.core.JsonToken;
import io.tidemark.client.ProducerRecord;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Stores a line of the user's own JSON unchanged, with one of its fields as the key. A number
 * becomes the key as it was written, so that a long ID is never rounded.
 */
final class KeyFieldParser implements LineParser {
  private final String topic;
  private final String field;
  private final JsonPointer path;
  private final String lastName;

  /**
   * Creates the parser.
   *
   * @param field the name of a top-level field, or a JSON Pointer such as {@code /device/id}
   */
  KeyFieldParser(String field, String topic) {
    this.topic = topic;
    this.field = field;
    this.path =
        field.startsWith("/")
            ? JsonPointer.compile(field)
            : JsonPointer.empty().appendProperty(field);
    this.lastName = path.last().getMatchingProperty();
  }

  @Override
  public ProducerRecord<ByteBuffer, ByteBuffer> parse(String line) throws IOException {
    String key = JsonLine.parse(line, this::findKey);
    return new ProducerRecord<>(topic, LineParser.utf8(key), LineParser.utf8(line));
  }

  private String findKey(JsonParser parser) throws IOException {
    String key = null;
    while (!parser.getParsingContext().inRoot()) {
      JsonToken token = parser.nextToken();
      if (token.isScalarValue() && token != JsonToken.VALUE_NULL && isAtKey(parser)) {
        key = JsonLine.textOf(parser);
      }
    }
    if (key == null) {
      throw new BadLineException(
          "the key's field '%s' is missing, null, an object or an array".formatted(field));
    }
    return key;
  }

  private boolean isAtKey(JsonParser parser) throws IOException {
    String name = parser.currentName();
    // Building a path is slow, so the name is compared first. An array's element has no name.
    return (name == null || name.equals(lastName))
        && path.equals(parser.getParsingContext().pathAsPointer());
  }
}
