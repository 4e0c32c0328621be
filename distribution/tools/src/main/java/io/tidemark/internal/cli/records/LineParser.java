package io.tidemark.internal.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.ProducerRecord;
import java.io.IOException;
import java.nio.ByteBuffer;

/** Converts a line of the input to a record. Keys and values that are text are stored as UTF-8. */
interface LineParser {
  ProducerRecord<ByteBuffer, ByteBuffer> parse(String line) throws IOException;

  /** Returns the parser for which the whole line is the value of a record without a key. */
  static LineParser valuesOnly(String topic) {
    return line -> new ProducerRecord<>(topic, utf8(line));
  }

  /** Returns the parser for which the key ends at the separator's first occurrence. */
  static LineParser keysBefore(String separator, String topic) {
    return line -> {
      int end = line.indexOf(separator);
      if (end < 0) {
        throw new BadLineException("it lacks the key separator '%s'".formatted(separator));
      }
      return new ProducerRecord<>(
          topic, utf8(line.substring(0, end)), utf8(line.substring(end + separator.length())));
    };
  }

  static ByteBuffer utf8(String text) {
    return ByteBuffer.wrap(text.getBytes(UTF_8));
  }
}
