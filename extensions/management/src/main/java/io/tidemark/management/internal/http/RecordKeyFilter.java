package io.tidemark.management.internal.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.machines.internal.core.model.StoredValueFormatter;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects the records of a search by their keys. An operator copies a key from an earlier result,
 * in which it may be hexadecimal or truncated, so a key must also be found in those forms. A record
 * is selected if it matches the parameter {@code key} or the parameter {@code keyBytes}.
 */
record RecordKeyFilter(List<Predicate<@Nullable ByteBuffer>> alternatives) {
  static final RecordKeyFilter ANY = new RecordKeyFilter(List.of());

  static RecordKeyFilter of(ApiRequest request) {
    List<Predicate<@Nullable ByteBuffer>> alternatives = new ArrayList<>();
    if (request.hasParameter("key")) {
      String text = request.parameter("key");
      alternatives.add(UTF_8.encode(text)::equals);
      // Formatting every key slows a scan down, so it is done only if the result can match.
      if (text.startsWith("0x") || text.endsWith(" bytes)")) {
        alternatives.add(key -> text.equals(StoredValueFormatter.format(key)));
      }
    }
    if (request.hasParameter("keyBytes")) {
      alternatives.add(parseKeyBytes(request));
    }
    return new RecordKeyFilter(List.copyOf(alternatives));
  }

  boolean selectsAll() {
    return alternatives.isEmpty();
  }

  boolean selects(@Nullable ByteBuffer key) {
    return selectsAll() || alternatives.stream().anyMatch(it -> it.test(key));
  }

  /** Parses {@code keyBytes}, which is only the key's beginning if {@code keySize} is larger. */
  private static Predicate<@Nullable ByteBuffer> parseKeyBytes(ApiRequest request) {
    String text = request.parameter("keyBytes");
    if (text.equals("null")) {
      return Objects::isNull;
    }
    if (!text.matches("0x\\p{XDigit}*") || text.length() % 2 != 0) {
      throw request.invalidParameter(
          "keyBytes", "0x and two hexadecimal digits for each byte, such as 0x002a, or null");
    }
    ByteBuffer prefix = ByteBuffer.wrap(HexFormat.of().parseHex(text, 2, text.length()));
    long size =
        request.hasParameter("keySize")
            ? request.longParameter("keySize", Integer.MAX_VALUE)
            : prefix.remaining();
    if (size < prefix.remaining()) {
      throw request.invalidParameter("keySize", "at least the number of bytes in keyBytes");
    }
    return key ->
        key != null
            && key.remaining() == size
            && key.slice(key.position(), prefix.remaining()).equals(prefix);
  }
}
