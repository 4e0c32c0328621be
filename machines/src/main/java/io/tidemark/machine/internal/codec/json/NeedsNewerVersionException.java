package io.tidemark.machine.internal.codec.json;

/** The version that is being written would lose a part of the value. */
public final class NeedsNewerVersionException extends RuntimeException {
  NeedsNewerVersionException() {
    super(null, null, false, false);
  }
}
