package io.tidemark.internal.cli.records;

import java.io.IOException;

/** A line of the input cannot become a record. The caller adds the line's number. */
final class BadLineException extends IOException {
  BadLineException(String reason) {
    super(reason);
  }
}
