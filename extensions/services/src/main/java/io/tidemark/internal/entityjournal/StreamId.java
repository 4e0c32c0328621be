package io.tidemark.internal.entityjournal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a stream in the replicated journal, that is, the sequence of records that holds one
 * entity's events, its snapshots or its durable state. The records of a stream share a key, such as
 * {@code events/Cart|42}. All streams of an entity are in the same partition.
 */
public record StreamId(Kind kind, String persistenceId) {
  public static final int SLICES = 1_024;

  /** The content of a stream. */
  public enum Kind {
    EVENTS("events/"),
    SNAPSHOTS("snapshots/"),
    STATE("state/");

    private final String prefix;

    Kind(String prefix) {
      this.prefix = prefix;
    }

    public String prefix() {
      return prefix;
    }

    public StreamId of(String persistenceId) {
      return new StreamId(this, persistenceId);
    }
  }

  /**
   * Parses a record's key. Returns null if the record belongs to no entity, such as the record of a
   * client session.
   */
  public static @Nullable StreamId parse(@Nullable ByteBuffer key) {
    String text = key == null ? "" : UTF_8.decode(key.duplicate()).toString();
    for (Kind kind : Kind.values()) {
      if (text.startsWith(kind.prefix)) {
        return kind.of(text.substring(kind.prefix.length()));
      }
    }
    return null;
  }

  /** Returns the key that all records of this stream have. */
  public String key() {
    return kind.prefix + persistenceId;
  }

  /** Returns the entity's slice, computed in the same way as in Akka Persistence. */
  public int slice() {
    return Math.abs(persistenceId.hashCode() % SLICES);
  }

  /**
   * Returns the part of the persistence ID before the first '|', or an empty string if there is no
   * such separator, as Akka does.
   */
  public String entityType() {
    return persistenceId.substring(0, Math.max(0, persistenceId.indexOf('|')));
  }
}
