package io.tidemark.internal.text;

/**
 * Tidemark's own reason for not writing or reading an application's value. The message may be
 * logged, so it names only classes, fields and limits, and never quotes the value. See {@link
 * Redaction}.
 */
public class RejectedValueException extends IllegalArgumentException {
  public RejectedValueException(String messageWithoutContents) {
    super(messageWithoutContents);
  }
}
