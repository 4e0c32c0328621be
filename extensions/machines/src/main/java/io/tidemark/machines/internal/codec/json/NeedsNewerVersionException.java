package io.tidemark.machines.internal.codec.json;

/**
 * Signals that a value cannot be written in an old schema version without losing information.
 * {@code ValueCodec} tries the oldest version first, so that older releases can read as much as
 * possible, and catches this exception to try the next version.
 */
public final class NeedsNewerVersionException extends RuntimeException {
  NeedsNewerVersionException() {
    super(
        /* message= */ null,
        /* cause= */ null,
        /* enableSuppression= */ false,
        /* writableStackTrace= */ false);
  }
}
