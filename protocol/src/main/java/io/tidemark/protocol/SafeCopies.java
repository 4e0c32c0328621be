package io.tidemark.protocol;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Copies what a client has sent. {@link Map#copyOf} takes quadratic time for colliding keys. */
final class SafeCopies {
  private SafeCopies() {}

  /**
   * @throws NullPointerException for a null key or value
   */
  static <V> Map<String, V> of(Map<String, V> map) {
    map.values().forEach(Objects::requireNonNull);
    return Collections.unmodifiableMap(new TreeMap<>(map));
  }
}
