package io.tidemark.internal.protocol.metadata;

import java.util.Objects;

/**
 * Identifies the broker or user to which dynamic settings apply. These are broker settings, quotas
 * or SCRAM credentials that are stored in the metadata log and can change at run time.
 *
 * @param name a broker's ID or a user's name; empty for the default of all brokers or users
 */
public record SettingsOwner(Kind kind, String name) {
  public static final SettingsOwner ALL_BROKERS = new SettingsOwner(Kind.BROKER, "");

  /** What the settings are about. */
  public enum Kind {
    BROKER,
    /** A user's quotas. */
    QUOTA,
    /** A user's SCRAM credentials, by mechanism. */
    SCRAM
  }

  public SettingsOwner {
    Objects.requireNonNull(kind, "kind");
    Objects.requireNonNull(name, "name");
  }

  public static SettingsOwner broker(int id) {
    return new SettingsOwner(Kind.BROKER, String.valueOf(id));
  }
}
