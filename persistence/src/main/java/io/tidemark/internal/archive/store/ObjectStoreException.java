package io.tidemark.internal.archive.store;

import org.jspecify.annotations.Nullable;
import java.util.Optional;
import java.util.UUID;

/** A call of an {@link ObjectStore} has failed. The message names the store or the object. */
public final class ObjectStoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean lost;
  private String damagedUrl = "";

  /** Creates the exception for a failure that may be temporary, such as a timeout or wrong credentials. */
  public ObjectStoreException(String message, @Nullable Throwable cause) {
    this(message, cause, false);
  }

  private ObjectStoreException(String message, @Nullable Throwable cause, boolean lost) {
    super(message, cause);
    this.lost = lost;
  }

  /** Creates the exception for an object that does not exist. */
  public static ObjectStoreException missing(String url) {
    return new ObjectStoreException("the object " + url + " is missing", null, true);
  }

  /** Creates the exception for an object whose content is corrupt. */
  public static ObjectStoreException damaged(String url, String why) {
    var failure = new ObjectStoreException("the object " + url + " is damaged: " + why, null, true);
    failure.damagedUrl = url;
    return failure;
  }

  /** Returns whether the store works, but the object is missing or damaged. */
  public boolean isLost() {
    return lost;
  }

  /** Returns the full name of the damaged object, or empty unless this exception reports a damaged object in the given cluster's folder. */
  public Optional<String> damagedIn(UUID cluster) {
    int from = damagedUrl.lastIndexOf(cluster + "/");
    return from < 0 ? Optional.empty() : Optional.of(damagedUrl.substring(from));
  }
}
