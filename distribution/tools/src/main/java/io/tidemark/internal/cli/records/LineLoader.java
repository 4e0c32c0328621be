package io.tidemark.internal.cli.records;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.SendCallback;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * Reads the input and sends a record for each line, until the input ends or the ledger is closed.
 * It needs a thread of its own, because a read from a pipe can block for ever, and a failure or
 * Ctrl-C must be reported meanwhile.
 */
record LineLoader(
    TextLineReader lines,
    LineParser parser,
    Producer<ByteBuffer, ByteBuffer> producer,
    LineLedger ledger)
    implements Runnable {
  /**
   * A record of this size takes the whole window. If it is too large for the topic, the load thus
   * stops at its line, and can be resumed from there.
   */
  private static final long LARGE_RECORD_BYTES = 256 << 10;

  /**
   * Ctrl-C also ends the program that writes to the pipe, usually in the middle of a line. A line
   * without an end waits this long for the signal, so that such a fragment is not stored.
   */
  private static final Duration SIGNAL_DELAY = Duration.ofMillis(500);

  @Override
  public void run() {
    try {
      sendAll();
    } catch (IOException | InterruptedException | RuntimeException | OutOfMemoryError e) {
      ledger.fail(lines.lineNumber(), e);
    } finally {
      ledger.close();
    }
  }

  private void sendAll() throws IOException, InterruptedException {
    for (String line = lines.next(); line != null; line = lines.next()) {
      if (lines.lacksLineEnd() && ledger.awaitClosed(SIGNAL_DELAY)) {
        return;
      }
      ProducerRecord<ByteBuffer, ByteBuffer> record = parser.parse(line);
      long bytes =
          RecordSize.of(
              RecordSize.of(record.key()) + RecordSize.of(record.value()), record.headers());
      SendCallback callback =
          ledger.admit(
              lines.lineNumber(), bytes < LARGE_RECORD_BYTES ? bytes : LineLedger.WINDOW_BYTES);
      if (callback == null) {
        return;
      }
      producer.send(record, callback);
    }
    ledger.finishInput();
  }
}
