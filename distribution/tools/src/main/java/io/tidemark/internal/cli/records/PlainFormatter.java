package io.tidemark.internal.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.client.ConsumerRecord;
import io.tidemark.internal.text.UntrustedText;
import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Prints a record's value, after its key if there is a separator. A file or a pipe gets the stored
 * bytes, whereas a terminal gets valid text without control characters.
 */
record PlainFormatter(@Nullable String keySeparator, boolean isForTerminal)
    implements RecordFormatter {
  @Override
  public void write(ConsumerRecord<byte[], byte[]> record, OutputStream out) throws IOException {
    if (keySeparator != null) {
      write(record.key(), out);
      out.write(keySeparator.getBytes(UTF_8));
    }
    write(record.value(), out);
  }

  private void write(byte @Nullable [] content, OutputStream out) throws IOException {
    if (content != null) {
      out.write(
          isForTerminal
              ? UntrustedText.escape(new String(content, UTF_8)).getBytes(UTF_8)
              : content);
    }
  }
}
