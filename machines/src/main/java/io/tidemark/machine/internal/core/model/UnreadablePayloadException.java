package io.tidemark.machine.internal.core.model;

/**
 * This code does not fully understand a payload, so it must not act on it. Another release may. The
 * message names the type, the field and the remedy.
 */
public final class UnreadablePayloadException extends IllegalArgumentException {
  public UnreadablePayloadException(String message) {
    super(message);
  }
}
