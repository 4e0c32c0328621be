package io.tidemark.internal.backup.archive.store;

import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A call of an {@link ObjectStore} has failed. The message names the store or the object. */
public final class ObjectStoreException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean isMissingOrDamaged;
  private String damagedUrl = "";

  /**
   * Creates the exception for a failure that may be temporary, such as a timeout or wrong
   * credentials.
   */
  public ObjectStoreException(String message, @Nullable Throwable cause) {
    this(message, cause, false);
  }

  private ObjectStoreException(
      String message, @Nullable Throwable cause, boolean isMissingOrDamaged) {
    super(message, cause);
    this.isMissingOrDamaged = isMissingOrDamaged;
  }

  /** Creates the exception for an object that does not exist. */
  public static ObjectStoreException missing(String url) {
    return new ObjectStoreException("the object " + url + " is missing", null, true);
  }

  /** Creates the exception for an object whose content is corrupt. */
  public static ObjectStoreException damaged(String url, String reason) {
    var failure =
        new ObjectStoreException("the object " + url + " is damaged: " + reason, null, true);
    failure.damagedUrl = url;
    return failure;
  }

  /** Returns whether the store works, but the object is missing or damaged. */
  public boolean isMissingOrDamaged() {
    return isMissingOrDamaged;
  }

  /**
   * Returns the full name of the damaged object, or empty unless this exception reports a damaged
   * object in the given cluster's folder.
   */
  public Optional<String> damagedObjectName(UUID clusterId) {
    int nameStart = damagedUrl.lastIndexOf(clusterId + "/");
    return nameStart < 0 ? Optional.empty() : Optional.of(damagedUrl.substring(nameStart));
  }
}
