package io.tidemark.internal.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.common.Header;
import io.tidemark.internal.text.UntrustedText;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Prints a record as one line of JSON, with bytes that are not UTF-8 in Base64.
 *
 * <p>Invariant: parsing the line gives the same key, value, headers and timestamp, and the line has
 * no control character, wherever it is written to.
 */
final class RecordJsonFormatter implements RecordFormatter {
  @Override
  public void write(ConsumerRecord<byte[], byte[]> record, OutputStream out) throws IOException {
    StringWriter line = new StringWriter();
    try (JsonGenerator json = JsonLine.FACTORY.createGenerator(line)) {
      json.writeStartObject();
      json.writeNumberField("partition", record.partition());
      json.writeNumberField("offset", record.offset());
      // Kafka's protocol allows a record without a timestamp.
      json.writeStringField(
          "timestamp",
          record.timestamp() < 0 ? null : Instant.ofEpochMilli(record.timestamp()).toString());
      writeContent(json, "key", record.key());
      writeContent(json, "value", record.value());
      json.writeArrayFieldStart("headers");
      for (Header header : record.headers()) {
        json.writeStartObject();
        json.writeStringField("name", header.key());
        writeContent(json, "value", bytesOf(header.value()));
        json.writeEndObject();
      }
      json.writeEndArray();
      json.writeEndObject();
    }
    out.write(UntrustedText.escape(line.toString()).getBytes(UTF_8));
  }

  private static void writeContent(JsonGenerator json, String field, byte @Nullable [] content)
      throws IOException {
    if (content == null) {
      json.writeNullField(field);
      return;
    }
    String text = new String(content, UTF_8);
    if (Arrays.equals(text.getBytes(UTF_8), content)) {
      json.writeStringField(field, text);
    } else {
      json.writeStringField(field + "Base64", Base64.getEncoder().encodeToString(content));
    }
  }

  private static byte @Nullable [] bytesOf(@Nullable ByteBuffer buffer) {
    if (buffer == null) {
      return null;
    }
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }
}
