package io.tidemark.internal.entityjournal;

import io.tidemark.internal.version.SinceFeatureLevel;
import org.jspecify.annotations.Nullable;

/**
 * Asks a replica where a backward read of an entity's events can begin if it needs no event above a
 * sequence number (J22). It is encoded as a text that takes the place of the entity's key in a
 * lookup, so a replica that does not know this query responds that the key has no records.
 */
@SinceFeatureLevel(value = 2, ignorable = true)
public record WaypointQuery(String persistenceId, long sequenceNr) {
  /** No stream's key begins with this prefix. */
  public static final String PREFIX = "waypoint/";

  public String encode() {
    return PREFIX + sequenceNr + "/" + persistenceId;
  }

  /** Decodes a text that begins with {@link #PREFIX}. Returns null if it is malformed. */
  public static @Nullable WaypointQuery decode(String text) {
    int separator = text.indexOf('/', PREFIX.length());
    try {
      return separator < 0
          ? null
          : new WaypointQuery(
              text.substring(separator + 1), Long.parseLong(text, PREFIX.length(), separator, 10));
    } catch (NumberFormatException e) {
      return null;
    }
  }
}
