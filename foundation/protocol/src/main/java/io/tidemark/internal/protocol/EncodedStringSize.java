package io.tidemark.internal.protocol;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** Calculates the UTF-8 size of strings, to check size limits before a record is encoded. */
public final class EncodedStringSize {
  private EncodedStringSize() {}

  /** Returns the string's size in bytes, without a length prefix. */
  public static int of(String text) {
    return text.getBytes(StandardCharsets.UTF_8).length;
  }

  /** Returns the strings' total size in bytes, including a 4-byte length prefix for each. */
  public static int of(List<String> texts) {
    return texts.stream().mapToInt(it -> 4 + of(it)).sum();
  }
}
