package io.tidemark.machine.core;

/**
 * This code does not fully understand a payload, so it must not act on it. Another release may. The
 * message names the type, the field and the remedy.
 */
public final class UnreadableException extends IllegalArgumentException {
  public UnreadableException(String message) {
    super(message);
  }
}
