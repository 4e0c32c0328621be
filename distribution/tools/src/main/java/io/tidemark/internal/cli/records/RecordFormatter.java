package io.tidemark.internal.cli.records;

import io.tidemark.client.ConsumerRecord;
import java.io.IOException;
import java.io.OutputStream;

/** Converts a record to a line of the output. */
interface RecordFormatter {
  /** Writes the record without the line's end. */
  void write(ConsumerRecord<byte[], byte[]> record, OutputStream out) throws IOException;
}
