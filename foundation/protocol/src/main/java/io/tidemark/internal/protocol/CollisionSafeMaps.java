package io.tidemark.internal.protocol;

import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Makes immutable copies of maps that a client has sent. {@link Map#copyOf} takes quadratic time
 * for keys with colliding hash codes, which a hostile client could exploit, so this class uses a
 * sorted map.
 */
public final class CollisionSafeMaps {
  private CollisionSafeMaps() {}

  /**
   * Returns an immutable copy of the map, sorted by key.
   *
   * @throws NullPointerException for a null key or value
   */
  public static <V> Map<String, V> copyOf(Map<String, V> map) {
    map.values().forEach(Objects::requireNonNull);
    return Collections.unmodifiableMap(new TreeMap<>(map));
  }
}
