package io.tidemark.machine.codec;

/** The version that is being written would lose a part of the value. */
final class NeedsNewerVersion extends RuntimeException {
  NeedsNewerVersion() {
    super(null, null, false, false);
  }
}
