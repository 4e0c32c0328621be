package io.tidemark.internal.record.encoding;

/**
 * Computes how many bytes a string takes in UTF-8 without encoding it, so that a record's size can
 * be calculated without allocating a temporary array.
 */
public final class Utf8Length {
  private Utf8Length() {}

  /**
   * Returns the length that {@code text.getBytes(UTF_8)} would have. An unpaired surrogate counts
   * as one byte, because it is encoded as '?'.
   */
  public static int length(String text) {
    int bytes = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < 0x80) {
        bytes += 1;
      } else if (c < 0x800) {
        bytes += 2;
      } else if (!Character.isSurrogate(c)) {
        bytes += 3;
      } else if (i + 1 < text.length() && Character.isSurrogatePair(c, text.charAt(i + 1))) {
        bytes += 4;
        i++;
      } else {
        bytes += 1;
      }
    }
    return bytes;
  }
}
