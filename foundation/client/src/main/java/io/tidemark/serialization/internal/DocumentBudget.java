package io.tidemark.serialization.internal;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import io.tidemark.internal.text.RejectedValueException;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Estimates from its tokens how much heap one Jackson document will need, and limits that amount. A
 * limit on bytes is not enough: two bytes of JSON can become a map, and three bytes of CBOR can
 * refer to an earlier string of any length. This class is not thread-safe.
 *
 * <p>Invariant: a document that fits into a batch of the default size, without compression or
 * string references, is always within the budget.
 */
public final class DocumentBudget {
  private static final int MAX_MIB = 40;
  private static final long MAX_BYTES = (long) MAX_MIB << 20;
  private static final long BYTES_PER_TOKEN = 32;
  private static final long BYTES_PER_CHARACTER = 2;

  /** Each byte of JSON is at most one token and one character, so this size cannot be too much. */
  private static final long MAX_UNCHECKED_JSON_BYTES =
      MAX_BYTES / (BYTES_PER_TOKEN + BYTES_PER_CHARACTER);

  private long usedBytes;

  DocumentBudget() {}

  /**
   * Verifies that a document is within the budget, without changing the buffer's position. JSON is
   * parsed only if it is large enough to exceed the budget.
   *
   * @throws IllegalArgumentException if the document exceeds the budget
   * @throws IOException if it is parsed and is malformed
   */
  public static void check(ObjectMapper mapper, ByteBuffer document) throws IOException {
    if (document.remaining() <= MAX_UNCHECKED_JSON_BYTES
        && JsonFactory.FORMAT_NAME_JSON.equals(mapper.getFactory().getFormatName())) {
      return;
    }
    DocumentBudget budget = new DocumentBudget();
    try (JsonParser parser =
        mapper.createParser(new ByteBufferBackedInputStream(document.duplicate()))) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        budget.charge(token, parser);
      }
    }
  }

  /**
   * Counts the parser's current token.
   *
   * @throws IllegalArgumentException if it exceeds the budget
   */
  void charge(JsonToken token, JsonParser parser) throws IOException {
    usedBytes += BYTES_PER_TOKEN + BYTES_PER_CHARACTER * contentLength(token, parser);
    if (usedBytes > MAX_BYTES) {
      throw new RejectedValueException(
          "the value has so many elements or so much text that it would need more than %s MiB of heap; split it into smaller values"
              .formatted(MAX_MIB));
    }
  }

  /** Returns the token's length in characters or bytes, after resolving a string reference. */
  private static int contentLength(JsonToken token, JsonParser parser) throws IOException {
    return switch (token) {
      case FIELD_NAME -> parser.currentName().length();
      case VALUE_STRING -> parser.getTextLength();
      case VALUE_EMBEDDED_OBJECT ->
          parser.getEmbeddedObject() instanceof byte[] bytes ? bytes.length : 0;
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> bigNumberLength(parser);
      default -> 0;
    };
  }

  /** In CBOR, the digits of a big number are a byte string, which can be a reference too. */
  private static int bigNumberLength(JsonParser parser) throws IOException {
    return switch (parser.getNumberType()) {
      case BIG_INTEGER -> parser.getBigIntegerValue().bitLength() / Byte.SIZE;
      case BIG_DECIMAL -> parser.getDecimalValue().unscaledValue().bitLength() / Byte.SIZE;
      default -> 0;
    };
  }
}
