package io.tidemark.internal.protocol;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** Calculates the UTF-8 size of strings, to check size limits before a record is encoded. */
public final class EncodedStringSize {
  private EncodedStringSize() {}

  /** Without its length. */
  public static int of(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /** With their lengths. */
  public static int of(List<String> texts) {
    return texts.stream().mapToInt(it -> 4 + of(it)).sum();
  }
}
