package io.tidemark.machines.internal.core.model;

import io.tidemark.internal.text.RejectedValueException;

/**
 * Reports that this release of the application cannot fully deserialize a command, event or state,
 * typically because another release wrote it. Using a partly understood value would make replicas
 * diverge. The message names the type, the field and the remedy.
 */
public final class UnreadablePayloadException extends RejectedValueException {
  public UnreadablePayloadException(String message) {
    super(message);
  }
}
